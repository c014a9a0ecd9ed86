/* What the hosts' proxies report about role checks. The leader routes nothing by it: it
 * serves the status, and the order in which the app scheduler stops instances.
 *
 * An instance passes if any proxy says so, because the others may only fail to reach it.
 * A host's results end with its feed. A zeroed struct is ready. No I/O. */
#ifndef SVL_ROLES_H
#define SVL_ROLES_H

#include "services/codec.h"
#include "structs.h"

struct svl_roles {
    void (*changed)(void *arg, const char *app_id); /* may be NULL */
    void *arg;
    struct mu_map results; /* an instance and a port -> struct role_result */
    struct mu_map hosts;   /* an agent's id -> struct mu_map of struct role_vote */
};

/* Take a line of the type SVC_LINE_ROLE. */
void svl_roles_heard(struct svl_roles *r,
                     const char *agent_id,
                     const struct svc_line *line);
void svl_roles_forget_host(struct svl_roles *r, const char *agent_id);
/* Forget all results. The callback stays. */
void svl_roles_clear(struct svl_roles *r);

/* The result of the app's first check for a task, or for a pod's instance. */
enum mu_role_check svl_roles_result(const struct svl_roles *r,
                                    const struct mu_app *app,
                                    const char *task_id);
/* Return a sentence if no instance gets the traffic of one of the app's ports, or NULL.
 * The caller frees it. */
char *svl_roles_vacancy(const struct svl_roles *r,
                        const struct svl_app *a,
                        const struct svc_service *s);

#endif

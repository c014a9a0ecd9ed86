/* Compares a project's stored variables with what is deployed, and plans their release.
 *
 * Services and jobs never read a stored variable. They read secrets into which a release
 * has copied it: `_deployed/NAME`, or a secret of the Compose file. The book's spans say
 * where the variable is in the latter. So a new value needs no files: it replaces those
 * bytes, and the apps move their pins. No result but the plan holds a value. Loop thread.
 */
#ifndef PRJ_VARIABLES_H
#define PRJ_VARIABLES_H

#include "plan.h"

/* If several apply to a variable, it has the last one. */
enum prj_variable_state {
    PRJ_VARIABLE_UNUSED,
    PRJ_VARIABLE_DEPLOYED,
    PRJ_VARIABLE_NEEDS_UP, /* a user lacks the value, and only the files can change that
                            */
    PRJ_VARIABLE_DEPLOYING,
    PRJ_VARIABLE_PENDING,
};

struct prj_variable {
    const char *name;
    enum prj_variable_state state;
    bool is_deployable; /* a release without the files would reach a service or job */
    const char *why;    /* who needs the files, and why; NULL: nobody */
};
typedef void (*prj_variable_cb)(void *arg, const struct prj_variable *variable);

/* Only what the viewer may see counts. Fails if the leader cannot open a value. */
int prj_variables_each(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       prj_variable_cb cb,
                       void *arg);
/* Errors: MU_E_NOT_FOUND, MU_E_CONFLICT, MU_E_UNAVAILABLE, and -EACCES. The new versions
 * in plan->secrets are empty until prj_plan_take_staged(). */
int prj_plan_variables(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       const struct prj_order *order,
                       struct prj_plan *plan,
                       struct mu_error *err);
/* The value with this index is stored, under this version. */
void prj_plan_take_staged(struct prj_plan *plan, size_t index, const char *version);

/* A release has given the secret this version. `spans` may be empty. */
void prj_spans_record(struct prj *p,
                      const char *secret,
                      const char *version,
                      const struct prj_spans *spans);

#endif

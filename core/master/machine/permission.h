/* Checks whether a framework or an operator is authorized for an action. The rules are in
 * core/access, and the driver connects them through struct master_config.
 *
 * In a cluster without passwords, a scheduler may run as a task of an untrusted user. Its
 * framework is limited, so that this user gains nothing: it starts only plain commands as
 * that user, with unreserved resources. */
#ifndef MU_MASTER_MACHINE_PERMISSION_H
#define MU_MASTER_MACHINE_PERMISSION_H

#include <muster/access.h>

#include "master/machine/structs.h"

/* Returns whether the framework may perform the action on the object. <muster/access.h>
 * defines the object of each action. For example, the object of MU_ACTION_RUN_TASKS is
 * the task's user. */
bool master_may(const struct master *m,
                const struct master_framework *f,
                enum mu_action action,
                const char *object);
/* Without --authenticate_http_frameworks, a framework chooses its principal itself. Names
 * with a colon belong to the gate and to authenticators, so they count as anonymous. */
const char *master_framework_principal(const char *claimed);
/* Like master_may(), for the principal of an operator or of a framework that is not
 * subscribed yet. */
bool master_may_as(const struct master *m,
                   const char *principal,
                   enum mu_action action,
                   const char *object);

/* Check the SUBSCRIBE of a limited framework. f has the id of its info, or is NULL. */
MU_NODISCARD int master_limited_check_subscribe(const struct master_framework *f,
                                                const struct mu_msg *msg,
                                                struct mu_error *err);
/* Check a task of a limited framework. */
MU_NODISCARD int master_limited_check_task(const struct master_framework *f,
                                           const struct mu_task_info *task,
                                           struct mu_error *err);

#endif

/* Connects each plugin of --frameworks to its store and to the master, which is in this
 * process or behind remote/remote_master.h. Loop thread. */
#ifndef MU_PROCESS_FRAMEWORK_ROLE_H
#define MU_PROCESS_FRAMEWORK_ROLE_H

#include "process/role_set.h"

/* Call this after the master, or the remote master, has been created. Errors:
 * MU_E_INVALID (two frameworks have the same store, or both answer for the apps). */
MU_NODISCARD int framework_role_create(struct roles *r, struct mu_error *err);
/* Step down at once if the lease is over. arg is the struct roles. */
void framework_role_check_lease(void *arg);
void framework_role_unwell(const struct role_drivers *d, struct mu_buf *out);
void framework_role_metrics(const struct role_drivers *d, mu_metric_cb cb, void *arg);
/* Stop the plugins, and then their stores. Call this after the leadership has ended. */
void framework_role_stop(struct roles *r, mu_cb cb);
void framework_role_destroy(struct roles *r);

#endif

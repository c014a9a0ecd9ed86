/* Creates the app scheduler of this process, and connects it to its master. Loop thread.
 */
#ifndef MU_PROCESS_FRAMEWORK_ROLE_H
#define MU_PROCESS_FRAMEWORK_ROLE_H

#include "process/role_set.h"

void framework_role_lead(void *arg, uint64_t epoch);
void framework_role_follow(void *arg);
void framework_role_receive(void *arg, struct mu_msg *msg);
void framework_role_receive_copy(void *arg, const struct mu_msg *msg);
void framework_role_connected(void *arg, bool is_connected);
void framework_role_check_lease(void *arg);
void framework_role_create(struct roles *r);

#endif

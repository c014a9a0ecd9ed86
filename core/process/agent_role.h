/* Creates the agent of this process from the flags, and tells it which master leads. Loop
 * thread. */
#ifndef MU_PROCESS_AGENT_ROLE_H
#define MU_PROCESS_AGENT_ROLE_H

#include "process/role_set.h"

void agent_role_set_leader(void *arg, const struct mu_member *leader);
bool agent_role_needs_detector(const struct roles *r);
void agent_role_create_detector(struct roles *r);
int agent_role_create(struct roles *r, struct mu_error *err);

#endif

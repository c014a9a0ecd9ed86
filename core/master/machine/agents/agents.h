/* The agents that the master knows: how they are found, and which states they can have.
 */
#ifndef MU_MASTER_MACHINE_AGENTS_AGENTS_H
#define MU_MASTER_MACHINE_AGENTS_AGENTS_H

#include "base/sm.h"
#include "master/machine/structs.h"

extern const struct mu_sm master_agent_sm;
struct master_agent *master_agent_create(struct master *m,
                                         const struct mu_agent_info *info,
                                         enum master_agent_state state);
/* The agent must not have tasks or offers any more. */
void master_agent_destroy(struct master *m, struct master_agent *a);
/* NULL: no agent has this id. */
struct master_agent *master_agent_find(const struct master *m,
                                       const struct mu_agent_id *id);
void master_agent_move(struct master *m, struct master_agent *a, uint32_t state);
static inline bool master_agent_is_registered(const struct master_agent *a)
{
    return a->state == AGENT_ACTIVE || a->state == AGENT_DISCONNECTED;
}
static inline bool master_agent_is_draining(const struct master_agent *a)
{
    return a->drain.state == MU_DRAINING || a->is_shutting_down || a->has_lease;
}
/* Returns whether the resources of agent a may be offered to frameworks. */
static inline bool master_agent_may_be_offered(const struct master_agent *a)
{
    return a->state == AGENT_ACTIVE && !a->drain.deactivated &&
           !master_agent_is_draining(a);
}
/* Returns whether all tasks, executors and operations on agent a have ended and been
 * acknowledged. */
static inline bool master_agent_is_empty(const struct master_agent *a)
{
    return mu_list_empty(&a->tasks) && mu_list_empty(&a->executors) &&
           mu_list_empty(&a->operations);
}
/* Replace the info of agent a, but not its id. */
void master_agent_set_info(struct master *m,
                           struct master_agent *a,
                           const struct mu_agent_info *info);
/* Take the resources of agent a out of the cluster. */
void master_agent_leave_allocator(struct master *m, struct master_agent *a);
/* Tell the agent at the other end of link to end its tasks and itself. */
void master_agent_expel(struct master *m, uint64_t link, const char *text);
/* Like master_agent_expel(), and also close the link. */
void master_agent_shut_down(struct master *m, uint64_t link, const char *text);
/* How long an agent may be silent or disconnected before it is marked unreachable. */
uint64_t master_agent_timeout_ms(const struct master *m);

#endif

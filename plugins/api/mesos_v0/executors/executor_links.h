/* The connections from the agent to the executors that speak the v0 protocol. These
 * executors use Mesos' driver library, which the comments here call the "driver".
 *
 * For a v0 executor, a link has the role that the stream of events has in the v1 API. A
 * link needs two connections, one in each direction. The agent's state machine (below:
 * "the machine") gets the event SUBSCRIBED when messages can flow in both directions, and
 * UNSUBSCRIBED when one of the two connections breaks. The executor does not reconnect by
 * itself, so the link sends it ReconnectExecutor until it answers or its container ends.
 *
 * The caller has checked the sender of each message. Use this module only on the event
 * loop's thread. */
#ifndef MU_MESOS_V0_EXECUTORS_EXECUTOR_LINKS_H
#define MU_MESOS_V0_EXECUTORS_EXECUTOR_LINKS_H

#include <muster/locked/agent.h>

#include "wire/inbox.h"
#include "wire/outbox.h"

struct executor_links;

/* The arguments must outlive the result. */
struct executor_links *executor_links_create(const struct mu_host *host,
                                             const struct mu_agent_core *core,
                                             const struct v0_inbox *inbox,
                                             struct v0_outbox *outbox);
/* Close all links without an event. */
void executor_links_destroy(struct executor_links *all);

/* Build the address to which the executor in this container sends its messages for the
 * agent. */
MU_NODISCARD int executor_links_own_address(const struct mu_agent_core *core,
                                            const struct mu_agent_info *agent,
                                            const struct mu_container_id *id,
                                            struct v0_address *out,
                                            struct mu_error *err);

/* Return true if another executor listens at this address. A driver obeys every message,
 * so the agent must not send it the tasks of another executor. */
bool executor_links_is_taken(const struct executor_links *all,
                             const struct v0_address *address,
                             const struct mu_agent_info *agent);

/* Answer ReregisterExecutor. Call this before the machine gets the updates of that
 * message, because a driver ignores acknowledgements until it has the answer. */
void executor_links_confirm_return(struct executor_links *all,
                                   const struct mu_container_id *id);

/* The next three functions give events to the machine, so do not call them while the
 * machine is handling another event.
 *
 * The executor has sent RegisterExecutor from this address. */
void executor_links_on_register(struct executor_links *all,
                                const struct mu_container_id *id,
                                const struct v0_address *address);
/* The executor has sent ReregisterExecutor with these tasks. The caller has already given
 * the updates of that message to the machine. */
void executor_links_on_reregister(struct executor_links *all,
                                  const struct mu_container_id *id,
                                  const struct mu_msg *tasks);
/* The connection from this peer has ended. See lost() in inbox.h. */
void executor_links_on_lost(struct executor_links *all, uint64_t peer_id);
/* A message of the executor has arrived, so the executor has a connection to the
 * agent. */
void executor_links_on_heard(struct executor_links *all,
                             const struct mu_container_id *id);
/* The container has exited. Returns true if messages of its executor may still wait in
 * the socket. In that case, the link gives the machine the event EXITED after these
 * messages. */
bool executor_links_hold_exit(struct executor_links *all,
                              const struct mu_container_id *id,
                              const struct mu_container_exit *how);

/* See the members of the same names in struct mu_executor_transport. */
void executor_links_tell(struct executor_links *all,
                         const struct mu_container_id *id,
                         const struct mu_msg *m);
void executor_links_recall(struct executor_links *all,
                           const struct mu_container_id *id,
                           const char *address);
void executor_links_dismiss(struct executor_links *all, const struct mu_container_id *id);

#endif

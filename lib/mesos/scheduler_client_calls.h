/* Writes the messages of a scheduler as calls of Mesos' v1 scheduler API, in JSON. Any
 * thread may call this. */
#ifndef MU_MESOS_SCHEDULER_CLIENT_CALLS_H
#define MU_MESOS_SCHEDULER_CLIENT_CALLS_H

#include "domain/message.h"

/* True if Mesos has a call for this type of message. */
bool mesos_call_exists(enum mu_msg_type type);
/* Append the call. framework_id is the id from the event SUBSCRIBED. It is not used for
 * SUBSCRIBE, whose message contains the id. is_for_muster matters only for ACCEPT, and is
 * true if the offers come from a Muster agent and not from a Mesos agent. If the call
 * does not fit, out has its overflow flag set. */
void mesos_call_write(const struct mu_msg *msg,
                      const struct mu_framework_id *framework_id,
                      bool is_for_muster,
                      struct mu_buf *out);

#endif

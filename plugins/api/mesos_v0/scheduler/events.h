/* Creates the messages that the master sends to the driver of a scheduler (Mesos' library
 * libmesos). The messages have the same contents as the events of the v1 API. No I/O. Any
 * thread may call this. */
#ifndef MU_MESOS_V0_SCHEDULER_EVENTS_H
#define MU_MESOS_V0_SCHEDULER_EVENTS_H

#include <protobuf-c/protobuf-c.h>

#include <muster/kind/election.h>

#include "domain/message.h"

struct v0_reader {
    const struct mu_member *master;
    const char *master_address; /* the master's address that this driver uses */
    const struct mu_framework_info *framework;
    /* True if the driver was already registered at this master. SUBSCRIBED is then sent
     * as FrameworkReregisteredMessage. */
    bool was_registered;
};

typedef void (*v0_event_cb)(void *arg, const ProtobufCMessage *m);

/* Convert msg to v0 messages, and call cb for each of them. Heartbeats, inverse offers
 * and status updates of operations produce no message, because drivers do not support
 * them. The v0 message is valid during the call. */
void v0_events_each(const struct mu_msg *msg,
                    const struct v0_reader *reader,
                    v0_event_cb cb,
                    void *arg);

#endif

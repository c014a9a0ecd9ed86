/* Creates the events that schedulers get on their stream. Any thread may call this. */
#ifndef MU_MESOS_SCHEDULER_EVENT_H
#define MU_MESOS_SCHEDULER_EVENT_H

#include <muster/kind/election.h>

#include "domain/message.h"
#include "mesos/scheduler.pb-c.h"

/* The details of a scheduler's connection that its events depend on. */
struct scheduler_recipient {
    const struct mu_member *master; /* the sender, for SUBSCRIBED */
    uint32_t capabilities;          /* enum mu_framework_capability */
};

/* Convert the message to events, and call cb for each event. Most messages become one
 * event, but RESCIND becomes one event for each offer. An event is valid only until cb
 * returns. */
void scheduler_events_each(const struct mu_msg *msg,
                           const struct scheduler_recipient *recipient,
                           void (*cb)(void *arg,
                                      const Mesos__V1__Scheduler__Event *event),
                           void *arg);

#endif

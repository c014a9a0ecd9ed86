/* Emits the events that notify subscribers about tasks and deployments. The events borrow
 * their data from the machine until the next step begins. */
#ifndef MU_APPS_MACHINE_EMIT_EVENTS_H
#define MU_APPS_MACHINE_EMIT_EVENTS_H

#include "machine/emit.h"

struct deployment;
struct sched_task;

/* Emit an event with a copy of the current state of t. The caller may set more members of
 * the returned event. */
struct mu_event *
emit_task_news(struct scheduler *s, uint32_t type, const struct sched_task *t);
/* Emit a status update event and an instance event about t. */
void emit_task_event(struct scheduler *s,
                     const struct sched_task *t,
                     const char *message);
/* Emit only the instance event. */
void emit_instance_event(struct scheduler *s, const struct sched_task *t);
void emit_deployment_event(struct scheduler *s,
                           uint32_t type,
                           const struct deployment *d,
                           const char *reason);

#endif

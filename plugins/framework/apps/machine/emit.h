/* Appends effects to the output of the current scheduler_step().
 *
 * A published event (SCHED_FX_EVENT) borrows its strings from s->arena, and its app
 * definitions from the references in s->arena_apps. Both stay valid until the next step
 * begins. An effect owns all its other data. */
#ifndef MU_APPS_MACHINE_EMIT_H
#define MU_APPS_MACHINE_EMIT_H

#include <muster/log.h>

#include "base/arena.h"
#include "machine/deployments/planner.h"
#include "machine/scheduler.h"

/* Begin a step whose effects are appended to out. This frees the values that the effects
 * of the previous step borrowed. */
void emit_begin(struct scheduler *s, struct scheduler_effects *out);
struct scheduler_effect *emit(struct scheduler *s, uint32_t type);
void emit_log(struct scheduler *s, int level, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void emit_send(struct scheduler *s, struct mu_msg *msg); /* takes the contents of msg */
struct mu_event *emit_event(struct scheduler *s, uint32_t type);
/* Keep app until the next step begins, so that an event may borrow it. Returns app. */
const struct mu_app *emit_keep_app(struct scheduler *s, const struct mu_app *app);
/* Copy the steps of plan. The copy is valid until the next step begins. */
const struct mu_deployment_step *emit_keep_steps(struct scheduler *s,
                                                 const struct planner_plan *plan);
const struct mu_deployment_step *emit_copy_steps(struct mu_arena *arena,
                                                 const struct mu_deployment_step *from,
                                                 size_t count);

/* ---- events about tasks and deployments ---- */

/* Emits the events that notify subscribers about tasks and deployments. The events borrow
 * their data from the machine until the next step begins. */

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

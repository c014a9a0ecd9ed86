/* The order in which planned work stops the instances of an app with a `roleCheck`: one
 * at a time, only while the others are ready, and the holder of the role last.
 *
 * The hosts make the checks, and nothing is stored. So a new leader waits for their
 * results. That wait has a limit, because the check must block no release.
 *
 * A caller begins a turn, names all tasks that its work will stop, and kills a task only
 * if the turn allows it. For other apps, a turn allows everything. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_HANDOVER_H
#define MU_APPS_MACHINE_DEPLOYMENTS_HANDOVER_H

#include <muster/buf.h>
#include <muster/kind/api.h>

struct sched_app;
struct sched_task;
struct scheduler;

/* How long work waits for a holder: while results are missing, and while all fail. */
#define HANDOVER_UNKNOWN_MS 60000u
#define HANDOVER_VACANT_MS 10000u

struct handover_turn {
    const struct scheduler *s;
    bool is_ordered;                /* false: everything is allowed */
    const struct sched_task *first; /* one of the named tasks that go first */
    bool is_judged, is_open;
};

struct handover_turn handover_begin(const struct scheduler *s, const struct sched_app *a);
void handover_name(struct handover_turn *turn, const struct sched_task *t);
/* Several tasks may be allowed. Kill one of them, and then call handover_end(). */
bool handover_allows(struct handover_turn *turn, const struct sched_task *t);
void handover_end(struct handover_turn *turn);
/* A whole turn for work that stops only t. */
bool handover_may_stop(const struct scheduler *s, const struct sched_task *t);

enum mu_role_check handover_role(const struct scheduler *s, const struct sched_task *t);
/* Keep the clock of the wait for a holder. Call this before the app's turns of a step. */
void handover_settle(struct scheduler *s, struct sched_app *a);
bool handover_awaits_holder(const struct scheduler *s, const struct sched_app *a);

/* If t waits for its turn in a drain or a move, append for what, and return true. */
bool handover_put_task(const struct scheduler *s,
                       const struct sched_task *t,
                       struct mu_buf *out);
/* Append ", and the next stop waits for ..." if that is so in the app's deployment. */
void handover_put_app(const struct scheduler *s,
                      const struct sched_app *a,
                      struct mu_buf *out);

#endif

/* Has the job scheduler run the jobs that a release waits for (before.h).
 *
 * The id of a run follows from the stored change. So each leader looks for the run, and
 * asks for it only if it does not exist. A success counts when the deployment's record
 * has it (commands/release_commands.c), and a failure fails the release.
 *
 * A run whose deployment has ended may finish, because a migration that is killed halfway
 * does more harm. Later releases wait for it. It is stopped if it has no task. */
#ifndef MU_APPS_MACHINE_RELEASES_RUNS_H
#define MU_APPS_MACHINE_RELEASES_RUNS_H

#include "base/vec.h"
#include "machine/scheduler.h"
#include "machine/timers.h"

struct sched_app;

/* A run that the job scheduler is storing, and that its views may not show yet. */
struct run_request {
    uint64_t token;
    char *job_id, *app_id;
};
struct release_runs {
    MU_VEC(struct run_request) requests;
    uint64_t last_token; /* counts on through leaderships, so late answers match none */
    bool must_sweep;     /* a run may have lost its deployment */
    struct sched_timer timer;
};

/* Refuse the jobs of `app` that cannot run, unless `old` names them too. `old` may be
 * NULL. A dry run accepts a missing job, because its client may store the job next. */
int runs_check(const struct scheduler *s,
               const struct mu_app *old,
               const struct mu_app *app,
               bool is_dry_run,
               struct mu_error *err);
/* Examine the run that the app waits for. It is started, and its failure counts, only if
 * `is_due`. Returns when to look again. */
uint64_t runs_pursue(struct scheduler *s, struct sched_app *a, bool is_due);
/* Append what the job of `a` does, as the wait of the app with this name. */
void runs_put_waiting(const struct scheduler *s,
                      const struct sched_app *a,
                      const char *name,
                      struct mu_buf *out);

void runs_on_change(struct scheduler *s, const char *job_id);
void runs_on_answer(struct scheduler *s, uint64_t token, int status, const char *text);
/* Stop the runs that have no task and that no deployment waits for. */
void runs_sweep(struct scheduler *s);
void runs_clear(struct scheduler *s);

#endif

/* Takes the news that decide about a release. A fault only halts the deployment.
 * commands/release_commands.c then stores the rollback or the pause.
 *
 * These functions do nothing unless the app's running deployment is a release of that app
 * (release.h), and has not failed yet. */
#ifndef MU_APPS_MACHINE_RELEASES_FAULTS_H
#define MU_APPS_MACHINE_RELEASES_FAULTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct deployment;
struct sched_app;
struct sched_task;
struct scheduler;

/* Fail the release without an instance at fault. `reason` is a sentence. Returns true if
 * the release has failed by this call. */
bool release_fail(struct scheduler *s, struct sched_app *a, const char *reason);
/* The same, and users will see the last output of t. t may be NULL. task_id names the
 * container of a pod that is at fault, or is NULL. */
bool release_fail_with(struct scheduler *s,
                       struct sched_app *a,
                       const struct sched_task *t,
                       const char *task_id,
                       const char *reason);
/* The same for the instance of the app's last failure, which must exist. */
void release_fail_by_last_failure(struct scheduler *s,
                                  struct sched_app *a,
                                  const char *reason);
/* t has ended, or is replaced, through its own fault. That fails the release if t is one
 * of its new instances. The reason is "A new instance on HOST WHAT: CAUSE." */
void release_on_fault(struct scheduler *s,
                      const struct sched_task *t,
                      const char *task_id,
                      const char *what,
                      const char *cause);
/* The app's new instances do not work. If that must not fail the release
 * (baseline_is_tolerated()), stop waiting for them and return true. */
bool release_gives_up(struct scheduler *s, struct sched_app *a);
/* A download for the new version has advanced. The next report comes within next_ms. */
void release_progress(const struct scheduler *s, struct sched_app *a, uint64_t next_ms);
/* A deployment that only creates apps has nothing to roll back. So the crash of one app
 * fails it only when the others of its step have had their turn (deployments/order.h). */
bool release_defers_faults(const struct deployment *d, size_t change);

#endif

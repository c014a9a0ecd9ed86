/* Decides what the exit of an instance means for its release.
 *
 * Without mayEndAtStart, the first crash fails the release. With it, a crash loop fails
 * the update of a Compose service, and only the deadline judges first starts and other
 * apps. No crash of a Compose service counts while another service of the release is
 * starting, or while a dependency is down. After any crash, the instances must stay up
 * for longer.
 *
 * The counts are in memory, so a new leader waits for another crash loop. */
#ifndef MU_APPS_MACHINE_RELEASES_CRASHES_H
#define MU_APPS_MACHINE_RELEASES_CRASHES_H

#include <muster/app.h>

struct sched_app;
struct sched_task;
struct scheduler;

/* Is the exit code 0 a crash of this version of the app? That is so if visitors connect
 * to it, and while it has to prove itself as the successor of a server. */
bool crashes_must_keep_running(const struct sched_app *a, const struct mu_app *def);
/* Is a dependency of the app, which has a release, down or starting? */
bool crashes_lack_dependency(const struct scheduler *s, const struct sched_app *a);
/* t has exited by itself with this state, or has failed to start. */
void crashes_note_exit(struct scheduler *s,
                       const struct sched_task *t,
                       uint32_t state,
                       const struct mu_task_status *status);
/* Fail the release for an instance that gets no successor, for a deferred failure, or for
 * a failed probation. Call this before the goal is pursued: such an instance lowers the
 * goal, so an old one would be stopped. */
void crashes_judge(struct scheduler *s, struct sched_app *a);
/* How long the instances must stay up because of earlier crashes. 0: there was none. */
uint64_t crashes_watch_ms(const struct sched_app *a);

#endif

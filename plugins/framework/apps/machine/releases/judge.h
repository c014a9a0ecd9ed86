/* Keeps the watch and the deadline of an app's release (release.h).
 *
 * The watch runs while all canaries are up or, without canaries, when the roll is done.
 * It begins again if an instance is no longer up. The deadline runs at all other times,
 * except while the release waits for a person, or the scheduler cannot see its instances.
 */
#ifndef MU_APPS_MACHINE_RELEASES_JUDGE_H
#define MU_APPS_MACHINE_RELEASES_JUDGE_H

struct sched_app;
struct scheduler;

/* Call this after converge_app(). It may mark the app as dirty again. */
void release_judge(struct scheduler *s, struct sched_app *a);

#endif

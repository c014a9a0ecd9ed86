/* The commands that promote, pause and roll back releases (releases/release.h).
 *
 * The scheduler gives itself a command for each decision about a release. So the decision
 * takes effect only when it is stored, in order with the commands of users. If the commit
 * fails, the decision still stands, and the command is repeated. */
#ifndef MU_APPS_MACHINE_COMMANDS_RELEASE_COMMANDS_H
#define MU_APPS_MACHINE_COMMANDS_RELEASE_COMMANDS_H

#include "machine/commands/proposal.h"

/* The next command that the scheduler gives itself, or NULL. The caller owns it. */
struct queued_command *release_next_command(struct scheduler *s);
/* Such a command was refused. */
void release_refused(struct scheduler *s, const struct proposal *p, const char *why);

/* Fill p, if its command changes nothing but a release. Returns false for all other
 * commands. */
bool release_propose(struct scheduler *s, struct proposal *p, struct outcome *o);
/* Decide which changes of p's new deployment are releases, and what they go back to. */
void release_prepare(const struct scheduler *s, struct proposal *p);
/* Would an automatic rollback give this app another definition? It deletes no app. */
bool release_restores(const struct deployment *d, const struct scheduler_change *c);
/* If c, which has an old version, starts a Compose service that was stopped with its
 * whole project: the instances that it had before. Otherwise 0. An automatic rollback
 * gives it that many, because the user wants the project to run. */
uint32_t release_count_before_stop(const struct scheduler *s,
                                   const struct deployment *d,
                                   const struct scheduler_change *c);
/* The old version of c, which must have one, with the settings that protect the app
 * (apps/rollback/protection.h). The caller owns the reference. */
const struct mu_app *release_protected_version(const struct deployment *d,
                                               const struct scheduler_change *c);
/* The current version if its release has succeeded, or else the last good one. If the app
 * has none, it is the current version too. */
const struct mu_app *release_last_good(const struct scheduler *s,
                                       const struct sched_app *a);
/* An automatic rollback of d keeps d's new apps. Add to p that such an app is suspended,
 * without `expose`, if it has taken a port, a host or a volume from an app that goes
 * back. */
void release_return_claims(struct proposal *p, const struct deployment *d);
/* May p replace the running deployment d without `force`? */
bool release_yields(const struct scheduler *s,
                    const struct proposal *p,
                    const struct deployment *d);

void release_record(const struct scheduler *s,
                    const struct proposal *p,
                    struct record_list *out);
/* Call this before the deployments that p cancels are freed. */
void release_apply(struct scheduler *s, const struct proposal *p);

#endif

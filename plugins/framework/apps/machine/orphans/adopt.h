/* Gives orphans (orphans.h) back to their apps.
 *
 * An app adopts a task only while it has fewer instances than it wants. So the scheduler
 * never kills an orphan as a surplus. An adopted task is like a task whose record was
 * just loaded. If it does not match the definition, a deployment replaces it, unless the
 * task is newer than the definition: the registry is then the outdated side. */
#ifndef MU_APPS_MACHINE_ORPHANS_ADOPT_H
#define MU_APPS_MACHINE_ORPHANS_ADOPT_H

#include "machine/orphans/orphans.h"

struct sched_app;
struct sched_task;

/* Call this when all records are loaded. */
void orphans_begin(struct scheduler *s);
/* If t was adopted with an earlier configuration, deploy its app again soon. */
void orphans_note_if_outdated(struct scheduler *s, const struct sched_task *t);
/* Call this before the app decides what to launch. */
void orphans_adopt(struct scheduler *s, struct sched_app *a);
/* Queue a command that replaces the outdated tasks, if it is time for that. Call this
 * right before commands_run(). */
void orphans_redeploy(struct scheduler *s);
/* Return a sentence that says why no app adopts o. */
const char *orphan_why(const struct scheduler *s, const struct orphan *o);
void orphans_clear(struct scheduler *s);

#endif

/* Keeps the instances of an app beside those of its partner, whose namespaces they join
 * (containers/partners.h).
 *
 * A joiner's task belongs to one task of the partner, and its record names that task. The
 * scheduler kills it when that task ends, so this end is no failure of the joiner. It
 * also kills it when a newer version of the partner runs, because that version may become
 * healthy only with the joiner. The usual convergence then launches the successor. */
#ifndef MU_APPS_MACHINE_LAUNCH_PARTNERS_H
#define MU_APPS_MACHINE_LAUNCH_PARTNERS_H

#include <muster/buf.h>

#include "machine/tasks/tasks.h"

/* def may be NULL. */
bool partners_are_needed(const struct mu_app *def);
/* Return the task that a new instance of def would join on this agent, or NULL. The agent
 * NULL stands for any. */
const struct sched_task *
partners_find(const struct scheduler *s, const struct mu_app *def, const char *agent_id);
/* Kill the app's tasks that have lost their partners. */
void partners_settle(struct scheduler *s, struct sched_app *a);
/* If the app's next instance needs a partner, say what it waits for and return true. */
bool partners_put_waiting(const struct scheduler *s,
                          const struct sched_app *a,
                          struct mu_buf *out);

#endif

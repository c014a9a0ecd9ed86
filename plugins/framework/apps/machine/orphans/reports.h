/* Finds orphans (orphans.h) in what the master says about agents and tasks.
 *
 * The master of this process sends AGENT_REPORT before the first offer of an agent. The
 * report has the agent's reservations. When a report or an update names an unknown task,
 * the scheduler sends DESCRIBE, and DESCRIPTIONS has all tasks that the agent runs at
 * that moment. So a late or repeated update cannot create an orphan.
 *
 * A master in another process knows none of these messages. The scheduler then lists the
 * unknown tasks of updates, and finds its volumes in offers. */
#ifndef MU_APPS_MACHINE_ORPHANS_REPORTS_H
#define MU_APPS_MACHINE_ORPHANS_REPORTS_H

#include "domain/message.h"

struct scheduler;

/* Handle the message AGENT_REPORT or DESCRIPTIONS. */
void orphans_on_message(struct scheduler *s, const struct mu_msg *m);
void orphans_on_offer(struct scheduler *s, const struct mu_offer *o);
/* An update says that a task without a record has this state. Returns true if this
 * registry has ended the task. The caller must then kill the task if it still runs. */
bool orphans_on_update(struct scheduler *s,
                       const struct mu_task_status *st,
                       uint32_t state);

#endif

/* Holds launches back while an orphan may make them needless.
 *
 * Nobody knows how many agents are still to come back, or what they hold. The scheduler
 * takes each unlisted agent, each new orphan and each task that has ended unnoticed as a
 * sign that more will follow, and waits a little. It waits longer before it creates an
 * empty volume, because it can take back a needless task but not the data that the task
 * has written.
 *
 * The time of that wait does not run while agents wait for the master, or while the
 * scheduler cannot hear of them. Such a queue alone begins no wait, because each failover
 * of a large cluster has one.
 *
 * A leader may end before its orphans are adopted, and the first agent that returns to
 * the next leader may have none. So the registry has the record "orphans" while there are
 * any, and a leader that finds this record waits from the start. */
#ifndef MU_APPS_MACHINE_ORPHANS_WAIT_H
#define MU_APPS_MACHINE_ORPHANS_WAIT_H

#include <muster/app.h>
#include <muster/buf.h>

struct scheduler;

#define ORPHANS_WAIT_MS 5000u
#define ORPHANS_WAIT_FOR_VOLUMES_MS 30000u

/* An agent of the lost cluster has come back. */
void orphans_note_return(struct scheduler *s);
void orphans_on_wait_timer(struct scheduler *s);
/* Must all launches wait? If so, the scheduler asks for offers again afterwards. */
bool orphans_hold_launches(struct scheduler *s);
/* Call this at the end of each step. */
void orphans_wait_settle(struct scheduler *s);
/* Must an instance of def wait before it gets new persistent volumes, or before it
 * attaches its external volumes? */
bool orphans_hold_volumes(const struct scheduler *s, const struct mu_app *def);
/* Append why the next launch of def waits. Returns false if it does not wait. */
bool orphans_put_wait(const struct scheduler *s,
                      const struct mu_app *def,
                      uint64_t now_ms,
                      struct mu_buf *out);

#endif

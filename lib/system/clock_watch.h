/* Logs a warning when the host's wall clock is set. Muster does not need to react,
 * because it never waits by that clock. But time stamps in logs and answers from before
 * and after the change do not fit together, so a reader of the log must know about the
 * change.
 *
 * Time daemons make small corrections all the time. Those are not logged. Loop thread.
 */
#ifndef MU_SYSTEM_CLOCK_WATCH_H
#define MU_SYSTEM_CLOCK_WATCH_H

#include <muster/host.h>

struct clock_watch;

struct clock_watch *clock_watch_create(const struct mu_host *host);
/* w may be NULL. */
void clock_watch_destroy(struct clock_watch *w);

#endif

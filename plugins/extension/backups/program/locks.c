/* See locks.h. */
#include "program/locks.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <muster/time.h>

#include "parts.h"
#include "program/processes.h"

static int64_t clock_ms(clockid_t clock)
{
    struct timespec t;
    /* NOLINT(banned): this program has no host */
    (void)clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

bool locks_holder_is_gone(const json_t *lock)
{
    char host[HOST_NAME_MAX + 1] = "";
    int64_t locked_ms, pid = plug_get_number(lock, RESTIC_LOCK.pid);
    if (gethostname(host, sizeof(host) - 1) < 0 || pid <= 0 || pid > INT_MAX ||
        strcmp(plug_get_text(lock, RESTIC_LOCK.hostname), host) != 0 ||
        mu_time_parse(plug_get_text(lock, RESTIC_LOCK.time), &locked_ms, NULL) < 0) {
        return false;
    }
    struct process p;
    if (!processes_read((int)pid, &p)) {
        /* /proc may hide the processes of other users. */
        return kill((pid_t)pid, 0) < 0 && errno == ESRCH;
    }
    int64_t started_ms = clock_ms(CLOCK_REALTIME) - clock_ms(CLOCK_BOOTTIME) +
                         (int64_t)p.start_ticks * 1000 / sysconf(_SC_CLK_TCK);
    /* Either sign alone can mislead: a clock may jump, and restic may have another name.
     */
    return p.state == 'Z' || (started_ms > locked_ms && !p.is_restic);
}

bool locks_is_recent(const json_t *lock)
{
    enum { RECENT_MS = 25 * 60 * 1000 };
    int64_t locked_ms;
    return mu_time_parse(plug_get_text(lock, RESTIC_LOCK.time), &locked_ms, NULL) >= 0 &&
           clock_ms(CLOCK_REALTIME) - locked_ms < RECENT_MS;
}

/* Notices a hung disk below --work_dir. A frozen file system still reports its free
 * space, so a worker syncs a small write, and only one at a time.
 *
 * While a master's write is late, it asks the other masters about their disks. It then
 * knows at once whether to yield, also as a standby that gets elected. stall.h has the
 * rules. Loop thread only. */
#ifndef SUP_DISK_PROBE_H
#define SUP_DISK_PROBE_H

#include "kit/master_calls.h"
#include "stall.h"

#define SUP_PROBE_PATH "/muster/supplies/disk"

struct sup_probe {
    /* The owner sets `calls`, is_master and stall.timeout_ms in a zeroed struct. */
    struct plug_calls calls;
    bool is_master;
    struct sup_stall stall;

    const char *work_dir;
    struct mu_timer *timer;
    size_t awaited; /* responses */
    struct sup_successors others,
        next_others; /* of the last round, and the present one */
};

void sup_probe_start(struct sup_probe *p);
void sup_probe_stop(struct sup_probe *p);
/* As sup_stall_hung_ms(). */
uint64_t sup_probe_hung_ms(const struct sup_probe *p);
/* As in <interfaces/fitness.h>. */
const char *sup_probe_why_yield(const struct sup_probe *p);
/* Respond to another master's request for SUP_PROBE_PATH. */
void sup_probe_reply(const struct sup_probe *p, struct mu_http_exchange *x);

#endif

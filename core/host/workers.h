/* Threads for work that blocks. They implement work() of struct mu_host.
 *
 * A slow job does not delay other jobs. libuv's own pool has only four threads, so four
 * archives that take minutes to unpack would delay everything else. Here, a job gets an
 * idle thread or a new one at once, up to WORKERS_MAX threads. Idle threads end after 10
 * s. Loop thread. */
#ifndef MU_HOST_WORKERS_H
#define MU_HOST_WORKERS_H

#include <stddef.h>

#include <muster/host.h>

enum { WORKERS_MAX = 512 };

struct uv_loop_s;
struct workers;

/* Errors: errno codes (no file descriptor is free). */
MU_NODISCARD int workers_open(struct uv_loop_s *loop, struct workers **out);
/* Run work(arg) on a thread, then done(arg) on the loop. Returns a negative errno code if
 * no thread exists and none can be created. In that case, neither function is called. */
MU_NODISCARD int workers_run(struct workers *w, mu_cb work, mu_cb done, void *arg);
/* Call this when no job is left. w is freed before cb runs. */
void workers_close(struct workers *w, mu_cb cb, void *arg);

#endif

/* The timers of struct mu_host. They fire once. A heap holds their times, and one
 * uv_timer handle serves all of them.
 *
 * There is no uv_timer_t for each timer, for two reasons. Cancelling a timer would need
 * an asynchronous close. And libuv 1.44 runs a timer with a delay of 0 in the same loop
 * iteration, so a callback that restarts its timer would keep the sockets waiting for
 * ever. Here, each pass over the due timers handles only timers that were started before
 * the pass began. Timers with equal times fire in the order in which they were started. A
 * timer never fires before rt_clock_now_ms() has reached its start plus its delay. Loop
 * thread only. */
#ifndef MU_HOST_TIMERS_H
#define MU_HOST_TIMERS_H

#include <muster/host.h>

struct rt_timers;

struct rt_timers *rt_timers_open(struct uv_loop_s *loop);
/* Cancel all timers. cb runs from the loop, and t is freed by then. */
void rt_timers_close(struct rt_timers *t, mu_cb cb, void *arg);
/* `owner` names the work of cb (system/turns.h). */
struct mu_timer *rt_timers_start(
    struct rt_timers *t, uint64_t delay_ms, const char *owner, mu_cb cb, void *arg);
/* timer may be NULL */
void rt_timers_cancel(struct rt_timers *t, struct mu_timer *timer);
size_t rt_timers_count(const struct rt_timers *t);

#endif

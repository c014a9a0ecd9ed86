/* The delay between launches of an app whose instances keep ending. Pure.
 *
 * After the first failure the app waits for backoff_ms. Each further failure makes the
 * delay backoff_factor times longer, up to max_launch_delay_ms. A period without failures
 * is called quiet time. The delay is reset when the quiet time exceeds
 * max_launch_delay_ms. A new configuration, a restart or a user's request also resets the
 * delay. The quiet time begins when the delay is over and an instance runs. A zeroed
 * struct means no delay. */
#ifndef MU_APPS_MACHINE_LAUNCH_BACKOFF_H
#define MU_APPS_MACHINE_LAUNCH_BACKOFF_H

#include <muster/app.h>

struct backoff {
    bool active;
    uint64_t delay_ms, deadline_ms; /* no launch before deadline_ms (monotonic) */
    uint64_t reference_ms;          /* when the quiet time begins (mono) */
};

void backoff_fail(struct backoff *b, const struct mu_app *app, uint64_t now_ms);
/* Move the beginning of the quiet time to now, because an instance was still starting
 * until now. The delay does not change. */
void backoff_advance(struct backoff *b, uint64_t now_ms);
/* Forget the delay if the quiet time has lasted long enough. */
void backoff_expire(struct backoff *b, const struct mu_app *app, uint64_t now_ms);
void backoff_reset(struct backoff *b);
/* Milliseconds until a launch is allowed; 0: now. */
uint64_t backoff_left(const struct backoff *b, uint64_t now_ms);

#endif

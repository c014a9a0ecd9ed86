/* Builds the messages that explain to users why instances are not healthy yet. These
 * functions change no state. */
#ifndef MU_APPS_MACHINE_HEALTH_EXPLAIN_H
#define MU_APPS_MACHINE_HEALTH_EXPLAIN_H

#include <muster/buf.h>

struct sched_app;
struct sched_task;

/* Append ", a health check fails: connection refused (HOST)" or ", the first health check
 * runs in 12 s", or nothing. If with_old is true, outdated instances are included. */
void explain_put_checks(const struct sched_app *a,
                        bool with_old,
                        uint64_t now_ms,
                        struct mu_buf *out);
/* If all health checks of t still wait for their initial delay, append the time until the
 * first check and return true. */
bool explain_put_first_check(const struct sched_task *t,
                             uint64_t now_ms,
                             struct mu_buf *out);
/* An instance that is not ready because of a closed port, or NULL. */
const struct sched_task *explain_find_closed(const struct sched_app *a, bool with_old);

#endif

/* Short sequences of calls to the host that the drivers of the core and of locked plugins
 * share. Loop thread. */
#ifndef MU_BASE_HOST_CALLS_H
#define MU_BASE_HOST_CALLS_H

#include <string.h>

#include <muster/host.h>
#include <muster/time.h>

/* Cancel *timer, which may be NULL, and set it to NULL. */
static inline void host_timer_stop(const struct mu_host *host, struct mu_timer **timer)
{
    host->timer_cancel(host, *timer);
    *timer = NULL;
}

/* Replace *timer by a timer for this monotonic time, or by none for MU_NEVER_MS. cb must
 * set *timer to NULL. */
static inline void host_timer_at(const struct mu_host *host,
                                 struct mu_timer **timer,
                                 uint64_t at_ms,
                                 mu_cb cb,
                                 void *arg)
{
    host_timer_stop(host, timer);
    if (at_ms != MU_NEVER_MS) {
        uint64_t now_ms = host->now_ms(host);
        *timer = host->timer_start(host, at_ms > now_ms ? at_ms - now_ms : 0, cb, arg);
    }
}

static inline void host_reply_text(const struct mu_host *host,
                                   struct mu_http_exchange *x,
                                   int status,
                                   const char *text)
{
    static const struct mu_http_header type = {"Content-Type",
                                               "text/plain; charset=utf-8"};
    host->http_reply(x, status, &type, 1, text, strlen(text));
}

/* Waits for the parts of a module to stop. Give each part countdown_step() as its
 * callback, with this struct as the argument. cb runs after the last one. */
struct countdown {
    int left;
    mu_cb cb;
    void *arg;
};

static inline void countdown_step(void *countdown)
{
    struct countdown *c = countdown;
    if (--c->left == 0) {
        c->cb(c->arg);
    }
}

#endif

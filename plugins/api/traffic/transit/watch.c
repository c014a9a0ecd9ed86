#include "transit/watch.h"

#include "kit/alloc.h"
#include "transit/guard.h"

enum { WATCH_MS = 500, WATCH_IDLE_MS = 10000 };

static void on_watch_due(void *arg);

static void plan_watch(struct trf_watch *w, uint64_t delay_ms)
{
    const struct mu_host *h = w->jobs.host;
    if (w->is_running && !w->is_working) {
        h->timer_cancel(h, w->timer);
        w->timer = h->timer_start(h, delay_ms, on_watch_due, w);
    }
}

static void keep_guard(void *arg)
{
    struct trf_watch *w = arg;
    w->status = trf_guard_keep(&w->error);
}

static void on_guard_kept(void *arg)
{
    struct trf_watch *w = arg;
    const struct mu_host *h = w->jobs.host;
    if (w->status < 0 && !w->has_warned) {
        h->log(h, MU_WARN, "this host may route for other machines", "reason=%s",
               w->error.text);
    }
    w->has_warned = w->status < 0;
    w->is_working = false;
    plan_watch(w, w->status < 0 ? WATCH_IDLE_MS : WATCH_MS);
}

static void on_watch_due(void *arg)
{
    struct trf_watch *w = arg;
    bool is_up = trf_guard_is_up();
    w->timer = NULL;
    /* One more round removes the rules of a guard that the operator has lifted. */
    w->is_working = is_up || w->was_up || w->status < 0;
    w->was_up = is_up;
    if (w->is_working) {
        plug_jobs_work(&w->jobs, keep_guard, on_guard_kept, w);
    } else {
        plan_watch(w, WATCH_IDLE_MS);
    }
}

void trf_watch_start(struct trf_watch *w)
{
    w->is_running = true;
    trf_watch_wake(w);
}

void trf_watch_wake(struct trf_watch *w)
{
    w->was_up = true;
    plan_watch(w, 0);
}

void trf_watch_stop(struct trf_watch *w, mu_cb stopped_cb, void *arg)
{
    w->is_running = false;
    w->jobs.host->timer_cancel(w->jobs.host, mu_steal(&w->timer));
    plug_jobs_wait(&w->jobs, stopped_cb, arg);
}

#include "table_watch.h"

#include <uv.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "netlink.h"

struct trf_table_watch {
    struct plug_jobs *jobs;
    mu_cb cb;
    void *arg;
    uv_poll_t poll;
    struct trf_transactions seen;
};

static void on_transactions(uv_poll_t *poll, int status, int events)
{
    struct trf_table_watch *w = poll->data;
    (void)events;
    trf_transactions_read(&w->seen);
    /* libuv stops at an error, and an overflow of the socket is one. */
    if (status < 0) {
        (void)uv_poll_start(poll, UV_READABLE, on_transactions); /* it worked before */
    }
    if (w->seen.count > 0 || w->seen.has_gap) {
        w->cb(w->arg);
    }
}

struct trf_table_watch *
trf_table_watch_open(struct plug_jobs *jobs, const char *table, mu_cb cb, void *arg)
{
    struct trf_table_watch *w = PLUG_NEW(struct trf_table_watch);
    *w =
        (struct trf_table_watch){.jobs = jobs,
                                 .cb = cb,
                                 .arg = arg,
                                 .seen = {.fd = trf_transactions_open(), .table = table}};
    if (w->seen.fd < 0 ||
        uv_poll_init(jobs->host->loop(jobs->host), &w->poll, w->seen.fd) < 0) {
        plug_close(w->seen.fd);
        free(w);
        return NULL;
    }
    plug_jobs_begin(jobs);
    w->poll.data = w;
    (void)uv_poll_start(&w->poll, UV_READABLE, on_transactions); /* the socket is ours */
    return w;
}

bool trf_table_watch_saw_others(struct trf_table_watch *w, unsigned own_count)
{
    if (w == NULL) {
        return false;
    }
    trf_transactions_read(&w->seen);
    /* If the owner's script has overflowed the socket, its repetition would do so too. */
    bool saw_others = w->seen.count > own_count || (w->seen.has_gap && own_count == 0);
    w->seen.count = 0;
    w->seen.has_gap = false;
    return saw_others;
}

static void on_watch_closed(uv_handle_t *handle)
{
    struct trf_table_watch *w = handle->data;
    struct plug_jobs *jobs = w->jobs;
    plug_close(w->seen.fd);
    free(w);
    plug_jobs_end(jobs);
}

void trf_table_watch_close(struct trf_table_watch *w)
{
    if (w != NULL) {
        uv_close((uv_handle_t *)&w->poll, on_watch_closed);
    }
}

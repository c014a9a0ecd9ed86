/* See transfer.h.
 *
 * A transfer is always in one of three states: a worker reads the next piece, the stream
 * is still sending the previous piece, or the transfer waits for the timer. If the client
 * disconnects, on_gone() ends the transfer. If a worker is reading at that time,
 * on_read() ends the transfer instead. */
#include "agent/transfer.h"

#include "kit/alloc.h"
#include "kit/list.h"
#include "requests/answers.h"

struct mst_transfer {
    struct mst_transfer *next;
    struct mst *m;
    struct mu_http_exchange *x; /* NULL: the client has gone */
    const struct mst_transfer_ops *ops;
    void *source;
    struct mu_buf piece;
    enum mst_more more; /* the last result of read() or look() */
    bool has_begun;
    bool is_reading; /* a worker is using the source */
};

static void end(struct mst_transfer *t)
{
    PLUG_UNLINK(&t->m->transfers, t);
    t->m->transfer_count--;
    t->ops->release(t->source);
    mu_buf_release(&t->piece);
    free(t);
}

static void on_gone(void *arg)
{
    struct mst_transfer *t = arg;
    t->x = NULL;
    /* While a worker uses the source, the transfer must not be freed. on_read() ends the
     * transfer when the worker is done. */
    if (!t->is_reading) {
        end(t);
    }
}

static void read_piece(void *arg)
{
    struct mst_transfer *t = arg;
    mu_buf_clear(&t->piece);
    t->more = t->ops->read(t->source, &t->piece);
}

static void on_read(void *arg);

static void read_next(void *arg)
{
    struct mst_transfer *t = arg;
    t->is_reading = true;
    plug_jobs_work(&t->m->jobs, read_piece, on_read, t);
}

/* ---- waiting ---- */

static void on_timer(void *arg);

static void arm(struct mst *m)
{
    if (m->transfer_timer == NULL) {
        m->transfer_timer = m->host->timer_start(m->host, MST_LOOK_MS, on_timer, m);
    }
}

/* Continue according to t->more. After this call, t may be freed. */
static void go_on(struct mst_transfer *t)
{
    const struct mu_host *h = t->m->host;
    switch (t->more) {
    case MST_MORE:
        h->http_stream_drain(t->x, MST_PIECE_BYTES, read_next, t);
        break;
    case MST_WAIT:
        arm(t->m);
        break;
    case MST_END:
        h->http_stream_end(t->x);
        end(t);
        break;
    case MST_BROKEN:
        h->http_stream_abort(t->x);
        end(t);
        break;
    }
}

static void on_timer(void *arg)
{
    struct mst *m = arg;
    bool any = false;
    m->transfer_timer = NULL;
    for (struct mst_transfer *t = m->transfers, *next; t != NULL; t = next) {
        next = t->next;
        /* Skip a transfer that is reading, because a worker may be using its source. */
        if (!t->is_reading && t->has_begun && t->x != NULL && t->more == MST_WAIT) {
            any = true;
            t->more = t->ops->look(t->source, m);
            go_on(t);
        }
    }
    /* The timer runs only while a transfer waits. */
    if (any) {
        arm(m);
    }
}

static void on_read(void *arg)
{
    struct mst_transfer *t = arg;
    t->is_reading = false;
    if (t->x == NULL) {
        end(t);
        return;
    }
    /* The answer begins after the first read, because that read shows whether the client
     * gets the file or an error. */
    if (!t->has_begun && !t->ops->begin(t->source, t->m, t->x)) {
        end(t);
        return;
    }
    t->has_begun = true;
    if (t->piece.len > 0 &&
        t->m->host->http_stream_write(t->x, t->piece.data, t->piece.len) < 0) {
        /* The connection is closing, and on_gone() ends the transfer. The timer must not
         * touch the transfer until then. */
        t->more = MST_BROKEN;
        return;
    }
    go_on(t);
}

void mst_transfer_start(struct mst *m,
                        struct mu_http_exchange *x,
                        const struct mst_transfer_ops *ops,
                        void *source)
{
    /* Each transfer keeps a file open and a piece of it in memory. */
    if (m->is_stopping || m->transfer_count >= MST_TRANSFERS_MAX) {
        mst_refuse(m, x, 503, "%s",
                   m->is_stopping ? "This process is stopping."
                                  : "Too many files are being read at the moment.");
        ops->release(source);
        return;
    }
    struct mst_transfer *t = PLUG_NEW(struct mst_transfer);
    *t = (struct mst_transfer){
        .next = m->transfers, .m = m, .x = x, .ops = ops, .source = source};
    m->transfers = t;
    m->transfer_count++;
    mu_buf_init(&t->piece, 4 * MST_PIECE_BYTES);
    m->host->http_on_close(x, on_gone, t);
    read_next(t);
}

void mst_transfers_stop(struct mst *m)
{
    m->host->timer_cancel(m->host, m->transfer_timer);
    m->transfer_timer = NULL;
    for (struct mst_transfer *t = m->transfers, *next; t != NULL; t = next) {
        next = t->next;
        if (t->x != NULL && t->has_begun) {
            m->host->http_stream_abort(t->x);
        } else if (t->x != NULL) {
            mst_refuse(m, t->x, 503, "This process is stopping.");
        }
        t->x = NULL;
        /* If a worker still uses the source, on_read() ends the transfer later, when the
         * worker is done. */
        if (!t->is_reading) {
            end(t);
        }
    }
}

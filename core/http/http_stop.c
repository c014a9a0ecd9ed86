/* See http_stop.h. */
#include "http/http_stop.h"

#include "http/http_conn.h"

static void on_own_handle_closed(uv_handle_t *h)
{
    struct http_server *s = h->data;
    if (--s->open_handles == 0) {
        s->stopped = true;
        s->stop_cb(s->stop_arg); /* the callback may free s */
    }
}

void http_stop_check(struct http_server *s)
{
    /* The idle handle and the stop timer are two handles. A higher count means that a
     * listening socket is still closing. */
    if (!s->stopping || s->own_handles_closed || s->open_handles > 2 ||
        !mu_list_empty(&s->conns) || !byte_streams_are_gone(&s->streams)) {
        return;
    }
    s->own_handles_closed = true;
    uv_close((uv_handle_t *)&s->idle, on_own_handle_closed);
    uv_close((uv_handle_t *)&s->stop_timer, on_own_handle_closed);
}

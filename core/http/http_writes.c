/* See http_writes.h. */
#include "http/http_writes.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_share.h"

struct http_write {
    uv_write_t req;
    struct mu_list link; /* in conn->writes */
    struct http_conn *conn;
    struct http_share *client; /* the client that has to read the bytes */
    http_written_cb cb;
    size_t len;
    char data[];
};

static void on_written(uv_write_t *req, int status)
{
    struct http_write *w = mu_container_of(req, struct http_write, req);
    struct http_conn *c = w->conn;
    http_written_cb cb = w->cb;
    c->server->unsent_held -= w->len;
    http_share_sub(w->client, HTTP_RESOURCE_ANSWERS, w->len);
    http_share_drop(w->client);
    mu_list_remove(&w->link);
    free(w);
    cb(c, status);
}

int http_writes_add(struct http_conn *c,
                    const uv_buf_t *bufs,
                    size_t count,
                    size_t skip,
                    size_t rest,
                    http_written_cb cb)
{
    struct http_write *w = mu_xalloc(sizeof(*w) + rest);
    w->conn = c;
    w->cb = cb;
    w->len = rest;
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        if (skip >= bufs[i].len) {
            skip -= bufs[i].len;
            continue;
        }
        memcpy(w->data + at, bufs[i].base + skip, bufs[i].len - skip);
        at += bufs[i].len - skip;
        skip = 0;
    }
    MU_ASSERT(at == rest);
    uv_buf_t whole = uv_buf_init(w->data, (unsigned)rest);
    int status = uv_write(&w->req, &c->io.stream, &whole, 1, on_written);
    if (status < 0) {
        free(w);
        return status;
    }
    mu_list_init(&w->link);
    mu_list_append(&c->writes, &w->link);
    c->server->unsent_held += rest;
    w->client = http_share_hold(c->client);
    http_share_add(w->client, HTTP_RESOURCE_ANSWERS, rest);
    c->queued_total += rest;
    return 0;
}

void http_writes_copy(const struct http_conn *c, struct mu_buf *to)
{
    size_t queued = 0;
    mu_list_foreach (node, &c->writes) {
        queued += mu_list_entry(node, struct http_write, link)->len;
    }
    /* The socket has taken the first bytes of the queue already. */
    size_t skip = queued - uv_stream_get_write_queue_size(&c->io.stream);
    mu_list_foreach (node, &c->writes) {
        const struct http_write *w = mu_list_entry(node, struct http_write, link);
        size_t sent = skip < w->len ? skip : w->len;
        (void)mu_buf_append(to, w->data + sent, w->len - sent); /* it has no limit */
        skip -= sent;
    }
}

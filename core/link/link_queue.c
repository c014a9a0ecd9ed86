/* See link_queue.h. */
#include "link/link_queue.h"

#include <stdlib.h>

#include "base/alloc.h"

struct waiting {
    struct mu_list link;
    struct link_queue *queue;
    struct mu_http_exchange *x;
    const struct mu_http_request *req; /* lives as long as x */
    size_t bytes;
};

static size_t bytes_of(const struct mu_http_request *req)
{
    return req->body_len + LINK_QUEUE_REQUEST_BYTES;
}

static void refuse(const struct link_queue *q, struct mu_http_exchange *x)
{
    static const char text[] = "too many agents are registering: try again";
    static const struct mu_http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"}};
    q->host->http_reply(x, 503, headers, 1, text, sizeof(text) - 1);
}

static void on_agent_gone(void *arg)
{
    struct waiting *w = arg;
    w->queue->waiting_bytes -= w->bytes;
    mu_list_remove(&w->link);
    free(w);
}

/* Take the oldest request out of the queue. The caller frees it. NULL: none waits. */
static struct waiting *take(struct link_queue *q)
{
    struct mu_list *node = mu_list_pop(&q->waiting);
    if (node == NULL) {
        return NULL;
    }
    struct waiting *w = mu_list_entry(node, struct waiting, link);
    q->waiting_bytes -= w->bytes;
    q->host->http_on_close(w->x, NULL, NULL);
    return w;
}

static void on_turn(void *arg);

static void handle(struct link_queue *q,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    q->turn_bytes += bytes_of(req);
    if (q->next_turn == NULL) {
        q->next_turn = q->host->timer_start(q->host, 0, on_turn, q);
    }
    /* This comes last, because it may call link_queue_clear(). */
    q->handle(q->arg, x, req);
}

static void on_turn(void *arg)
{
    struct link_queue *q = arg;
    q->next_turn = NULL;
    q->turn_bytes = 0;
    struct waiting *w;
    while (q->turn_bytes < LINK_QUEUE_TURN_BYTES && (w = take(q)) != NULL) {
        handle(q, w->x, w->req);
        free(w);
    }
}

void link_queue_init(struct link_queue *q,
                     const struct mu_host *host,
                     mu_http_handler_cb handler,
                     void *arg)
{
    *q = (struct link_queue){.host = host, .handle = handler, .arg = arg};
    mu_list_init(&q->waiting);
}

void link_queue_add(struct link_queue *q,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    /* Requests wait only while turn_bytes is at its limit, so a request that is handled
     * at once never overtakes a waiting request. */
    if (q->turn_bytes < LINK_QUEUE_TURN_BYTES) {
        handle(q, x, req);
    } else if (q->waiting_bytes >= LINK_QUEUE_MAX_BYTES) {
        refuse(q, x);
    } else {
        struct waiting *w = MU_NEW(struct waiting);
        *w = (struct waiting){.queue = q, .x = x, .req = req, .bytes = bytes_of(req)};
        mu_list_init(&w->link);
        mu_list_append(&q->waiting, &w->link);
        q->waiting_bytes += w->bytes;
        q->host->http_on_close(x, on_agent_gone, w);
    }
}

void link_queue_clear(struct link_queue *q)
{
    for (struct waiting *w = take(q); w != NULL; w = take(q)) {
        refuse(q, w->x);
        free(w);
    }
    if (q->next_turn != NULL) {
        q->host->timer_cancel(q->host, q->next_turn);
        q->next_turn = NULL;
    }
    q->turn_bytes = 0;
}

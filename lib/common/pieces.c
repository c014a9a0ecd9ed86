/* See pieces.h. */
#include "common/pieces.h"

#include <muster/error.h>

#include "list.h"

enum {
    /* The default size of a piece. The next piece is written when the server has fewer
     * unsent bytes than this. */
    PIECE = 128 * 1024,
    /* The maximum number of calls of write() per piece. A filter may drop most rows, so
     * the size alone would not limit how long a piece takes. */
    PIECE_CALLS = 256,
    /* The maximum number of bytes to pass to the server at once. One call of write() may
     * append many megabytes, and the server disconnects a client with more than 4 MiB
     * unsent. */
    PART_MAX = 1024 * 1024,
};

void plug_pieces_init(struct plug_pieces *p,
                      const struct mu_host *host,
                      struct mu_http_exchange *x,
                      size_t max_bytes)
{
    p->host = host;
    p->x = x;
    p->size = PIECE;
    mu_buf_init(&p->out, max_bytes);
}

void plug_pieces_release(struct plug_pieces *p)
{
    mu_buf_release(&p->out);
}

int plug_pieces_fill(struct plug_pieces *p)
{
    int rc = 1;
    for (int i = 0; rc == 1 && p->out.len < p->size && i < PIECE_CALLS; i++) {
        rc = p->write(p);
    }
    /* A text with a gap must not look complete. */
    return mu_buf_ok(&p->out) ? rc : MU_E_LIMIT;
}

static void on_client_gone(void *arg)
{
    struct plug_pieces *p = arg;
    PLUG_UNLINK(p->list, p);
    p->destroy(p);
}

static void end(struct plug_pieces *p, void (*how)(struct mu_http_exchange *x))
{
    PLUG_UNLINK(p->list, p);
    how(p->x);
    p->destroy(p);
}

static void on_drained(void *arg);

static void send_part(struct plug_pieces *p)
{
    size_t left = p->out.len - p->sent;
    size_t len = left < PART_MAX ? left : PART_MAX;
    if (len > 0 && p->host->http_stream_write(p->x, p->out.data + p->sent, len) < 0) {
        return; /* the connection is closing, and on_client_gone() frees p */
    }
    p->sent += len;
    if (p->has_more || p->sent < p->out.len) {
        p->host->http_stream_drain(p->x, PIECE, on_drained, p);
    } else {
        end(p, p->host->http_stream_end);
    }
}

static void on_drained(void *arg)
{
    struct plug_pieces *p = arg;
    if (p->sent == p->out.len) {
        mu_buf_clear(&p->out);
        p->sent = 0;
        int rc = plug_pieces_fill(p);
        if (rc < 0) {
            end(p, p->host->http_stream_abort);
            return;
        }
        p->has_more = rc == 1;
    }
    send_part(p);
}

void plug_pieces_send(struct plug_pieces *p,
                      struct plug_pieces **list,
                      const struct mu_http_header *headers,
                      size_t header_count)
{
    p->list = list;
    p->next = *list;
    *list = p;
    p->sent = 0;
    p->has_more = true;
    p->host->http_stream_begin(p->x, 200, headers, header_count, true);
    p->host->http_on_close(p->x, on_client_gone, p);
    send_part(p);
}

size_t plug_pieces_count(const struct plug_pieces *list)
{
    size_t count = 0;
    for (; list != NULL; list = list->next) {
        count++;
    }
    return count;
}

void plug_pieces_stop(struct plug_pieces **list)
{
    while (*list != NULL) {
        struct plug_pieces *p = *list;
        *list = p->next;
        p->host->http_stream_abort(p->x);
        p->destroy(p);
    }
}

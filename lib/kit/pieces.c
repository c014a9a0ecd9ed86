/* See pieces.h. */
#include "kit/pieces.h"

#include <muster/error.h>

#include "list.h"

enum {
    /* The size of a piece. The next piece is written when the server has fewer unsent
     * bytes than this. */
    PIECE = 128 * 1024,
    /* An answer within both limits is written at once, even if the slice is over. So its
     * headers do not depend on the load of the machine. */
    SHORT_BYTES = 16 * 1024,
    SHORT_CALLS = 16,
    /* The maximum number of bytes to pass to the server at once. One call of write() may
     * append many megabytes. The server may compress them at once, and it disconnects a
     * client with more than 4 MiB unsent. */
    PART_MAX = PIECE + PIECE / 4,
};

void plug_pieces_init(struct plug_pieces *p,
                      const struct mu_host *host,
                      struct mu_http_exchange *x,
                      size_t max_bytes)
{
    p->host = host;
    p->x = x;
    p->list = NULL;
    mu_buf_init(&p->out, max_bytes);
}

void plug_pieces_release(struct plug_pieces *p)
{
    mu_buf_release(&p->out);
}

int plug_pieces_fill(struct plug_pieces *p)
{
    int rc;
    size_t calls = 0;
    bool may_be_short;
    do {
        rc = p->write(p);
        may_be_short =
            p->list == NULL && ++calls < SHORT_CALLS && p->out.len < SHORT_BYTES;
    } while (rc == 1 && p->out.len < PIECE && mu_buf_ok(&p->out) &&
             (may_be_short || p->host->has_time(p->host)));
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

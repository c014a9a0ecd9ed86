/* A long answer that is written in pieces, so that the loop can serve other requests in
 * between, and so that a slow client does not fill the memory.
 *
 * The owner of the answer embeds a struct plug_pieces and provides the function `write`,
 * which appends more text to `out`. The cluster may change between two calls of `write`.
 * So the owner remembers positions and ids, and keeps no pointers to the rows of a query.
 * Text that has been sent is removed from `out`.
 *
 * A piece ends when it is large, or when the slice of the host is over (has_time). A
 * piece may be empty, so `write` can also count or sort before it appends anything.
 *
 *     p->write = my_write;
 *     int rc = plug_pieces_fill(p);
 *     if (rc == 1) {
 *         plug_pieces_send(p, &my_list, headers, count);   // it is long
 *     } else {
 *         // Answer with all of p->out, or with an error, and free the owner.
 *     }
 *
 * If the answer cannot be completed, the connection is cut, so that no client mistakes a
 * partial answer for a complete one. Call these functions on the loop thread only. */
#ifndef PLUG_PIECES_H
#define PLUG_PIECES_H

#include <stdbool.h>

#include <muster/buf.h>
#include <muster/host.h>

struct plug_pieces {
    const struct mu_host *host;
    struct mu_http_exchange *x;
    struct mu_buf out;
    /* Do a little work, such as appending one app or 50 tasks to `out`. The call may
     * append nothing. Returns 1 if more follows, 0 at the end, or a negative code if the
     * answer cannot be completed. */
    int (*write)(struct plug_pieces *p);
    /* The answer has ended or was cut. Free p. */
    void (*destroy)(struct plug_pieces *p);
    /* Set by plug_pieces_send(): */
    struct plug_pieces **list, *next;
    size_t sent;   /* bytes of `out` passed to the server */
    bool has_more; /* write() has not reached the end */
};

/* Prepare p for an answer to x. A piece has at most max_bytes. */
void plug_pieces_init(struct plug_pieces *p,
                      const struct mu_host *host,
                      struct mu_http_exchange *x,
                      size_t max_bytes);
void plug_pieces_release(struct plug_pieces *p);
/* Write the next piece. Returns the same as write(). */
int plug_pieces_fill(struct plug_pieces *p);
/* Send the first piece and then the rest, with status 200. p stays in *list until the
 * answer ends. The owner keeps this list and initializes it to NULL. */
void plug_pieces_send(struct plug_pieces *p,
                      struct plug_pieces **list,
                      const struct mu_http_header *headers,
                      size_t header_count);
size_t plug_pieces_count(const struct plug_pieces *list);
/* Abort all answers in the list, and cut their connections. */
void plug_pieces_stop(struct plug_pieces **list);

#endif

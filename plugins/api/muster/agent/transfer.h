/* Sends long answers from files. A worker reads a piece, the loop sends it, and the next
 * piece is read when most of the previous piece has been sent. So a slow disk does not
 * block the loop, and a slow client needs little memory.
 *
 * A transfer can wait for its file to grow. One timer polls the files of all waiting
 * transfers. */
#ifndef MST_TRANSFER_H
#define MST_TRANSFER_H

#include <muster/buf.h>

#include "instance.h"

/* How many bytes a worker reads at a time. */
#define MST_PIECE_BYTES ((size_t)256 * 1024)
/* The maximum number of transfers at a time. Further requests are refused with 503. */
#define MST_TRANSFERS_MAX 512

enum mst_more {
    MST_MORE,  /* read the next piece */
    MST_WAIT,  /* there is nothing to read at the moment */
    MST_END,   /* the answer is complete */
    MST_BROKEN /* reading failed: cut the connection */
};

struct mst_transfer_ops {
    /* Append the next piece to out, at most MST_PIECE_BYTES. Runs on a worker. */
    enum mst_more (*read)(void *source, struct mu_buf *out);
    /* Runs once, after the first read. Begin the stream of the answer and return true, or
     * answer the request in another way and return false. */
    bool (*begin)(void *source, struct mst *m, struct mu_http_exchange *x);
    /* Check whether there is more to read. Runs on the loop thread every MST_LOOK_MS
     * after read() has returned MST_WAIT. May be NULL if read() never returns
     * MST_WAIT. */
    enum mst_more (*look)(void *source, struct mst *m);
    void (*release)(void *source);
};
#define MST_LOOK_MS 100

/* Answer the request from this source. The transfer owns the source. */
void mst_transfer_start(struct mst *m,
                        struct mu_http_exchange *x,
                        const struct mst_transfer_ops *ops,
                        void *source);
/* Abort all answers. To learn when the workers are done, wait for m->jobs. */
void mst_transfers_stop(struct mst *m);

#endif

/* A series of plans for a batch that is too big for one request to ZooKeeper. The code
 * does no I/O.
 *
 * 1. The first plan stores the whole batch in chunks, and creates the node `series`,
 *    which names them. From then on the batch is durable: if the writer dies, the next
 *    writer reads the batch from the chunks and applies it.
 * 2. The next plans change the entries, as many at a time as fit into a request.
 * 3. The last plan deletes the node and the chunks.
 *
 * Meanwhile the fence contains ZKR_EPOCH_SERIES. This value keeps out masters of a
 * version that does not support series. The writer's pipeline (store.h) handles each plan
 * like a batch, so each is applied once and in order. */
#ifndef ZKR_SERIES_H
#define ZKR_SERIES_H

#include "plan.h"

/* Encode the whole batch. The caller frees the result. */
char *zkr_series_encode(const struct mu_registry_op *ops, size_t count, size_t *out_len);
/* Decode a batch. data may be any bytes. The operations point into data. The caller frees
 * the array. */
int zkr_series_decode(const char *data,
                      size_t len,
                      struct mu_registry_op **out_ops,
                      size_t *out_count,
                      struct mu_error *err);

/* Make the first and the last plan of a series. `writer` identifies the store's writer,
 * as in the node `fence` (layout.h). `set` is a unique name, as for zkr_plan_make(). */
void zkr_series_begin(struct zkr_plan *out_plan,
                      const char *root,
                      const struct zkr_fence *writer,
                      const char *set,
                      const char *data,
                      size_t len,
                      struct zkr_ref *out_ref);
void zkr_series_end(struct zkr_plan *out_plan,
                    const char *root,
                    const struct zkr_fence *writer,
                    const struct zkr_ref *ref);
/* Write the data of the nodes `series` and `fence`. out has ZKR_SERIES_TEXT_MAX bytes. */
#define ZKR_SERIES_TEXT_MAX (ZKR_SET_MAX + 48)
void zkr_series_format(char *out, uint64_t epoch, const struct zkr_ref *ref);
void zkr_fence_format(char *out, uint64_t epoch, uint64_t takeover_id);

#endif

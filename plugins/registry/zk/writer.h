/* Writes the batches of a store in the phases OPEN and UNSURE: see store.h. */
#ifndef ZKR_WRITER_H
#define ZKR_WRITER_H

#include "store.h"

/* The recovery is complete, and has set fence, number, version and entries. The store
 * accepts batches now. */
void zkr_writer_open(struct mu_registry_store *s);
/* Apply a series that an earlier writer has begun. Call this right after
 * zkr_writer_open(), so that no other batch is queued before the series. */
void zkr_writer_finish_series(struct mu_registry_store *s,
                              const struct mu_registry_op *ops,
                              size_t count,
                              const struct zkr_ref *ref);
int zkr_writer_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err);
/* Read the fence to see whether another writer has taken the store, and watch it. */
void zkr_writer_watch(struct mu_registry_store *s);
/* Continue writing. Call this when the session is ready or a retry is due. */
void zkr_writer_resume(struct mu_registry_store *s);
/* Answer all waiting batches with this status. */
void zkr_writer_fail_all(struct mu_registry_store *s, int status, const char *text);

#endif

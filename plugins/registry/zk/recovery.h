/* A new leader takes a store over and reads it. The steps:
 *
 * 1. Read the fence. If it does not exist, create the nodes of the store, and read
 *    again.
 * 2. Take the store: write our epoch to the fence, and expect the version that was
 *    read. If another master was quicker, go to step 1.
 * 3. Read the number of the last batch, and the summary.
 * 4. List the buckets that may have entries, and the chunks (reading.h).
 * 5. Read all entries and their chunks, a limited number at a time.
 * 6. Read the fence again. If it is not ours any more, go to step 1.
 * 7. Open the store. The core then reads the entries from memory, with `next`.
 *
 * If an answer is lost, the recovery starts again at step 1.
 *
 * After step 2 no other master can write, unless it takes the store over in turn. Step 6
 * checks that this has not happened. Without that check, a slow master could return a
 * mixture of old entries and entries of the next writer. layout.h describes the fence and
 * the other nodes. */
#ifndef ZKR_RECOVERY_H
#define ZKR_RECOVERY_H

#include "store.h"

/* Begin a recovery. s->epoch must be the epoch of this leadership. The callbacks may run
 * inside this call. */
void zkr_recovery_begin(struct mu_registry_store *s,
                        mu_registry_entry_cb on_entry,
                        mu_registry_done_cb cb,
                        void *arg);
/* Continue the recovery. Call this when the session is ready or a retry is due. */
void zkr_recovery_resume(struct mu_registry_store *s);
/* End the recovery, if there is one. */
void zkr_recovery_end(struct mu_registry_store *s, int status, const char *text);

#endif

/* Deletes the chunks that no entry and no series refers to. Such chunks belong to batches
 * that were never completed. layout.h explains chunks and series. */
#ifndef ZKR_GARBAGE_H
#define ZKR_GARBAGE_H

#include "reading.h"

/* Call this after reading the store, if this master is still the store's writer. If a
 * request fails, the next recovery deletes the chunks. */
void zkr_garbage_delete(struct mu_registry_store *s, const struct zkr_reading *r);

#endif

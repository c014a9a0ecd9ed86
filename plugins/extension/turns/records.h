/* The latest turns, in the plugin's part of the store. No backup has them. Loop thread.
 */
#ifndef TRN_RECORDS_H
#define TRN_RECORDS_H

#include "kit/records.h"
#include "rule.h"

enum { TRN_STORED_BYTES_MAX = 2 << 20, TRN_NAMES_MAX = 30000 };

/* The turns are valid until the next call of the core. The caller frees out->v. */
int trn_records_read(const struct plug_records *r,
                     struct trn_turns *out,
                     struct mu_error *err);
/* Store the turn, and drop those that it makes needless. As commit() of the store. */
int trn_records_write(struct plug_records *r,
                      const struct trn_turn *turn,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err);

#endif

/* The latest turns, in the plugin's part of the store. No backup has them. Loop thread.
 */
#ifndef TRN_RECORDS_H
#define TRN_RECORDS_H

#include <muster/store.h>

#include "rule.h"

enum { TRN_STORED_BYTES_MAX = 2 << 20, TRN_NAMES_MAX = 30000 };

struct trn_records {
    const struct mu_store_calls *store;
    struct mu_store *part; /* NULL: there is no store */
};

/* The turns are valid until the next call of the core. The caller frees out->v. */
int trn_records_read(const struct trn_records *r,
                     struct trn_turns *out,
                     struct mu_error *err);
/* Store the turn, and drop those that it makes needless. As commit() of the store. */
int trn_records_write(const struct trn_records *r,
                      const struct trn_turn *turn,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err);

#endif

/* Notices at once that another program has changed one of our nftables tables.
 *
 * The kernel announces each transaction before its author learns the result. So a
 * transaction is foreign if more have changed the table than the owner has made. That
 * covers each chain, set and element, in all families. Loop thread only. */
#ifndef TRF_TABLE_WATCH_H
#define TRF_TABLE_WATCH_H

#include "kit/jobs.h"

struct trf_table_watch;

/* `cb` runs after each change of the table, also after the owner's. The watch is one of
 * `jobs` until it is closed. Returns NULL if the kernel refuses, which the other
 * functions accept. `table` is not copied. */
struct trf_table_watch *
trf_table_watch_open(struct plug_jobs *jobs, const char *table, mu_cb cb, void *arg);
/* `own_count` is the number of the owner's transactions since the last call. None of them
 * may be under way. */
bool trf_table_watch_saw_others(struct trf_table_watch *w, unsigned own_count);
void trf_table_watch_close(struct trf_table_watch *w);

#endif

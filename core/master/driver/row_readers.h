/* Readers that deliver the rows of a query in several parts. They implement read_begin(),
 * read_next() and read_end() of struct mu_core. A reader holds no pointers into the
 * machines, so it stays valid when their state changes. The driver that a reader reads
 * from must outlive the reader. Use this module only on the event loop's thread. */
#ifndef MU_MASTER_DRIVER_ROW_READERS_H
#define MU_MASTER_DRIVER_ROW_READERS_H

#include <muster/kind/api.h>

struct master_driver;
struct scheduler_driver;

/* The tasks of one framework. */
struct mu_reader *row_reader_of_master(struct master_driver *r, const char *framework_id);
/* The tasks of one app, or of all apps if app_id is NULL. */
struct mu_reader *row_reader_of_scheduler(struct scheduler_driver *r, const char *app_id);
/* A reader for any type of query. It delivers all rows in one part. */
struct mu_reader *
row_reader_whole(const struct mu_core *core, uint32_t type, const char *key);

int row_reader_next(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg);
/* NULL is accepted. */
void row_reader_end(struct mu_reader *r);

#endif

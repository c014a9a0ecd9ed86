/* The view MU_Q_ORPHANS. */
#ifndef MU_APPS_MACHINE_ORPHANS_ROWS_H
#define MU_APPS_MACHINE_ORPHANS_ROWS_H

#include <muster/kind/api.h>

struct scheduler;

/* id is NULL for all orphans. Returns the number of rows. */
int orphans_query(const struct scheduler *s, const char *id, mu_row_cb cb, void *arg);

#endif

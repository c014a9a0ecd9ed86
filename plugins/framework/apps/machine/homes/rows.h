/* Builds the row that describes a home (homes.h) in query results. */
#ifndef MU_APPS_MACHINE_HOMES_ROWS_H
#define MU_APPS_MACHINE_HOMES_ROWS_H

#include <muster/kind/api.h>

#include "machine/homes/homes.h"

/* A row and the memory that it points to. `id` is the id of the instance, in the format
 * of Marathon's reservations: "shop_db.UUID". */
struct home_row {
    struct mu_home_row row; /* borrows from the home and from this struct */
    char *id;
    struct mu_local_volume *volumes;
    char **texts; /* each volume's container path and id */
};
void home_row_make(const struct sched_home *h, struct home_row *out);
void home_row_release(struct home_row *r);

#endif

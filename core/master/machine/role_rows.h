/* Answers the query MU_Q_ROLES of API plugins, with one row for each role. */
#ifndef MU_MASTER_MACHINE_ROLE_ROWS_H
#define MU_MASTER_MACHINE_ROLE_ROWS_H

#include <muster/kind/api.h>

#include "master/machine/structs.h"

/* Call cb for each role, sorted by name. If key is not NULL, report only the role with
 * this name. Returns the number of rows. */
int master_role_rows(const struct leadership *l,
                     const char *key,
                     mu_row_cb cb,
                     void *arg);

#endif

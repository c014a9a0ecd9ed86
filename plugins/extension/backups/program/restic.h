/* The steps of muster-volume that use a target. The call blocks. */
#ifndef BACKUPS_RESTIC_H
#define BACKUPS_RESTIC_H

#include <jansson.h>

#include <muster/error.h>

/* Do the order's step, and add its results to `result`. */
int restic_step(const json_t *order, json_t *result, struct mu_error *err);

#endif

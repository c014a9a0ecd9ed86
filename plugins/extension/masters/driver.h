/* Keeps this master's roster up to date, and takes the steps of membership.h while this
 * master leads. A roster reaches a disk only after the store has it. */
#ifndef MASTERS_DRIVER_H
#define MASTERS_DRIVER_H

#include "masters.h"

/* Take r, if it is newer than the present roster. r is zeroed in any case. */
void driver_adopt(struct masters *m, struct roster *r);
MU_NODISCARD int driver_start(struct masters *m, struct mu_error *err);
/* Set m->stopped_cb first. */
void driver_stop(struct masters *m);

/* Return NULL if this master may change the roster now, or else the reason. */
const char *driver_hindrance(const struct masters *m);
/* Store `next`, and then adopt it. `next` is zeroed. */
void driver_store(struct masters *m, struct roster *next);

#endif

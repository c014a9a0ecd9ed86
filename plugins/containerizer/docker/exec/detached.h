/* Starts a program in a container, and leaves it to the engine. Loop thread. */
#ifndef DKR_EXEC_DETACHED_H
#define DKR_EXEC_DETACHED_H

#include "driver.h"
#include "interfaces/entrance.h"

/* ended() reports the start, with the status 0. The calls of *out have no effect. */
int dkr_exec_detached(struct dkr_instance *in,
                      const struct dkr_exec_place *place,
                      const struct plug_entry *e,
                      struct plug_entered *out,
                      struct mu_error *err);

#endif

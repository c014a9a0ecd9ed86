/* Starts a program in a container, and leaves it to the engine. Loop thread. */
#ifndef DKR_EXEC_DETACHED_H
#define DKR_EXEC_DETACHED_H

#include "driver.h"

/* ended() reports the start, with the status 0. The calls of *out have no effect. */
int dkr_exec_detached(struct dkr_instance *in,
                      const struct dkr_exec_place *place,
                      const struct mu_exec_spec *spec,
                      const struct mu_exec_events *events,
                      void *arg,
                      struct mu_error *err);

#endif

/* Deletes the secrets that `compose run` has stored for one run, once that run has ended.
 * The CLI cannot do that for a detached run, or if it is killed. Loop thread. */
#ifndef SEC_RUN_COPIES_H
#define SEC_RUN_COPIES_H

#include "routes.h"

/* Call this every few seconds. Each call deletes at most one secret. */
void sec_run_copies_sweep(struct sec_routes *r);

#endif

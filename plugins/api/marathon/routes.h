/* Finds the handler for a request's method and path.
 *
 * A handler with a struct mrt_request argument only reads. It answers at once, or sends a
 * long answer in pieces (requests/pages.h). A handler with a struct mrt_call argument
 * changes something. It does not run at once, but when all earlier changes are done
 * (requests/calls.h). */
#ifndef MRT_ROUTES_H
#define MRT_ROUTES_H

#include "marathon.h"

/* Register all routes on the listener "marathon". */
int mrt_routes_register(struct mrt *m, struct mu_error *err);
void mrt_routes_release(struct mrt *m);

#endif

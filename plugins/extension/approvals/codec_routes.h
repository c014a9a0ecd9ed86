/* The routes below /muster/approvals, which docs/reference/muster-api.md describes. The
 * leader answers them. Loop thread. */
#ifndef APPROVALS_CODEC_ROUTES_H
#define APPROVALS_CODEC_ROUTES_H

#include "book.h"

int apv_routes_add(struct approvals *a, struct mu_error *err);

#endif

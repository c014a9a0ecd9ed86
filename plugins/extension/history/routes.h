/* GET /muster/timeline and GET /muster/stats. The leader answers them, with the rights
 * that the reader has now. Loop thread only. */
#ifndef HST_ROUTES_H
#define HST_ROUTES_H

#include "instance.h"

int hst_routes_add(struct hst *h, struct mu_error *err);

#endif

/* The routes below /muster/alerts. Loop thread. */
#ifndef ALERTS_ROUTES_H
#define ALERTS_ROUTES_H

#include "driver.h"

int al_routes_add(struct alerts *a, struct mu_error *err);

#endif

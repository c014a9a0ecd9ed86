/* The routes below /muster/https and /muster/certificates. Loop thread. */
#ifndef CERTIFICATES_ROUTES_H
#define CERTIFICATES_ROUTES_H

#include "driver.h"

int crt_routes_add(struct certificates *c, struct mu_error *err);

#endif

/* The routes of the extension, with the checks that they share. Loop thread. */
#ifndef PEOPLE_ROUTES_H
#define PEOPLE_ROUTES_H

#include "driver.h"

int ppl_routes_add(struct people *p, struct mu_error *err);

#endif

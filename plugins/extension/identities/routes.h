/* What people see and change: the routes of `muster credential`, and the sentences of the
 * status. A change is answered when the store and the standbys have it. Loop thread
 * only. */
#ifndef IDENTITIES_ROUTES_H
#define IDENTITIES_ROUTES_H

#include <muster/problems.h>

#include "identities.h"

int idn_routes_add(struct identities *s, struct mu_error *err);
/* Answer the changes that need not wait any longer. */
void idn_routes_step(struct identities *s);
void idn_tell_problems(void *instance, const struct mu_problem_reader *reader);

#endif

/* The routes below /muster/masters (docs/reference/muster-api.md).
 *
 * A request for a change waits in a queue. The leader compares the oldest one with the
 * roster, stores the change, and compares again. It answers when the roster has the
 * change, so a client can repeat a request whose answer was lost. */
#ifndef MASTERS_ROUTES_H
#define MASTERS_ROUTES_H

#include "masters.h"

MU_NODISCARD int routes_add(struct masters *m, struct mu_error *err);
/* Continue with the waiting requests. arg is the struct masters. If the plugin stops, all
 * of them are refused. */
void routes_go_on(void *arg);

#endif

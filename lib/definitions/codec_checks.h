/* `healthChecks`, `readinessChecks` and `check` of an app, in the forms of all Marathon
 * versions.
 *
 * Decoding reads each check as it is written, and adds Marathon's defaults. Settling
 * compares the checks with the app's ports and container. Settling is a separate step,
 * because a partial update can change the ports or the container without naming the
 * checks.
 *
 * The core writes the checks (mu_app_write_parts() in muster/app.h), because it stores
 * them in the same form. */
#ifndef MRT_CODEC_CHECKS_H
#define MRT_CODEC_CHECKS_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_checks_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_app *app);
/* Read `healthCheck` of a pod's container. c->port_name receives the name of the check's
 * endpoint. The caller converts that name into a port index. */
void mrt_pod_check_decode(const struct mrt_at *in,
                          const struct json_t *o,
                          struct mu_check *c);
/* Add a problem for each check that does not fit the app's ports or container. Also
 * convert the port name in the member `check` into a port index. */
void mrt_checks_settle(const struct mrt_at *at, struct mu_app *app);

#endif

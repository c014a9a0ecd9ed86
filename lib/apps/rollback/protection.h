/* The settings that a rollback keeps, because they protect an app: `backup`,
 * `neverTwice` with its strategies, `quickFailover`, `keepSpread`,
 * `reachableFrom`, and `allowFrom`, `basicAuth`, `loopback` and the redirect to HTTPS in
 * `expose`. It also keeps the manual settings of apps/applying/manual.h. None of them is
 * a part of a task, so the instances of the old version can stay.
 *
 * A rollback does not weaken these settings. If the old version was stricter, its setting
 * comes back. The app scheduler and Muster's API share this rule. Pure functions. */
#ifndef PLUG_ROLLBACK_PROTECTION_H
#define PLUG_ROLLBACK_PROTECTION_H

#include <muster/app.h>

#include "apps/applying/manual.h"

/* A second id of MU_CMD_DEPLOYMENT_STOP, which asks for this rule. It is no part of the
 * stable ABI. */
#define PLUG_UNDO_PROTECTED "protected"

/* Return the definition with which `present` goes back to `old`. The caller owns the
 * reference. It is `old` itself if nothing is kept. is_taken may be NULL. */
const struct mu_app *plug_protected_version(const struct mu_app *old,
                                            const struct mu_app *present,
                                            plug_route_taken_cb is_taken,
                                            const void *arg);
/* Append a sentence for each protection that `present` has and `next` lacks. */
void plug_protection_lost(const struct mu_app *present,
                          const struct mu_app *next,
                          struct mu_strings *out);

#endif

/* Makes the description of a Compose service (<muster/compose.h>) for a definition that
 * lacks one, and keeps a description in step with a definition that was edited. Pure. */
#ifndef PLUG_COMPOSE_DERIVE_H
#define PLUG_COMPOSE_DERIVE_H

#include <muster/compose.h>

#include "apps/mounts/mounts.h"

/* Describe `app`, which replaces `earlier`. That may be NULL. The result has one entry
 * for each of the app's mounts, and for each moved path that it had. Its facts come from
 * the app's own description, or else from that of `earlier`, or else from conventions.h.
 *
 * The caller owns the result. It is NULL for an app without a sign of Compose. */
struct mu_compose *plug_compose_derive(const struct mu_app *app,
                                       const struct mu_app *earlier);

/* Like plug_compose_derive(), for a definition that a client sends now. The documented
 * label alone does not make that a service, unless `earlier` is one. */
struct mu_compose *plug_compose_admit(const struct mu_app *app,
                                      const struct mu_app *earlier);

/* Does `app` come from a Compose file for certain? An app that was stored before 0.6.0
 * with the documented label alone keeps the guards of a service, but may be handmade. */
bool plug_compose_is_certain(const struct mu_app *app);

/* Must `app` be stored for its description alone? A derived one can be made again. */
bool plug_compose_is_news(const struct mu_app *app, const struct mu_app *stored);

/* The entry for one of an app's mounts, or NULL. `c` may be NULL. */
struct mu_compose_mount *plug_compose_entry(const struct mu_compose *c,
                                            const struct plug_mount *m);

/* The container path at which the service writes to the whole volume of a relative path,
 * or did so before it was removed. NULL: there is none. `app` may be NULL. */
const char *plug_compose_last_target(const struct mu_app *app, const char *volume);

/* `e` may be NULL. */
bool plug_compose_has_writer(const struct mu_compose_mount *e, const char *name);
void plug_compose_add_writer(struct mu_compose_mount *e, const char *name);

/* Make the copy of a service an app that only owns its volumes. */
void plug_compose_retire(struct mu_app *app);

#endif

/* Reads the fields that plugins own. They follow the rules of Muster's own members
 * (definitions/own/codec_own.h). Loop thread.
 *
 * If the plugin is missing, nobody can check a value. A definition may then have only the
 * values that a stored version of the app has, so that unchanged files and rollbacks
 * still work. */
#ifndef MRT_CODEC_FIELDS_H
#define MRT_CODEC_FIELDS_H

#include "definitions/own/codec_own.h"
#include "rights/viewer.h"

/* Call this at the start. It fails if Muster cannot enforce all of a plugin's schema,
 * because the plugin relies on that. */
int mrt_fields_check(const struct mu_host *host, struct mu_error *err);
/* See decode_fields of struct mrt_stored. */
void mrt_fields_decode(const struct plug_viewer *v,
                       const struct mrt_at *at,
                       const struct json_t *body,
                       const struct mu_app *kept,
                       struct mu_app *app);

#endif

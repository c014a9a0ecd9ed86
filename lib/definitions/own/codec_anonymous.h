/* The field `anonymousVolumes` of an app. It has what a definition does not show
 * otherwise: the volumes that the image declares, and those that are temporary.
 * codec_own.c calls these functions. */
#ifndef MRT_CODEC_ANONYMOUS_H
#define MRT_CODEC_ANONYMOUS_H

#include <muster/app.h>
#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"

void mrt_anonymous_decode(const struct mrt_at *at,
                          const json_t *body,
                          struct mu_app *app);
void mrt_anonymous_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_anonymous_write(struct mu_jw *w, const struct mu_app *app);

#endif

/* The member `compose` of an app, and of a job's `run` (<muster/compose.h>). */
#ifndef MRT_CODEC_COMPOSE_H
#define MRT_CODEC_COMPOSE_H

#include <muster/app.h>
#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"

void mrt_compose_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app);
void mrt_compose_keep(struct mu_app *app, const struct mu_app *stored);
/* A definition that has no description is shown with a derived one. */
void mrt_compose_write(struct mu_jw *w, const struct mu_app *app);

#endif

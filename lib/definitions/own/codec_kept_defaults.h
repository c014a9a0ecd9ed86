/* The field `keptDefaults` of an app, and of a job's `run`. The masters store the list
 * for the CLI (cli/translate/kept_defaults.h), and do not interpret its entries.
 *
 * The list describes how the other fields came about. So no comparison includes it, and
 * it is stored only together with a change of another field. */
#ifndef MRT_CODEC_KEPT_DEFAULTS_H
#define MRT_CODEC_KEPT_DEFAULTS_H

#include <muster/app.h>

#include "definitions/json/codec_value.h"

struct mu_jw;

void mrt_kept_defaults_decode(const struct mrt_at *at,
                              const json_t *body,
                              struct mu_app *app);
void mrt_kept_defaults_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_kept_defaults_write(struct mu_jw *w, const struct mu_app *app);

#endif

/* A pod definition as a whole, in the form of Marathon 1.11. See struct mu_pod in
 * muster/app.h for the result.
 *
 * A definition is always complete: Marathon has no partial updates of pods. Members that
 * Muster does not support are refused, so that no pod runs differently from what its
 * author expects. */
#ifndef MRT_CODEC_POD_H
#define MRT_CODEC_POD_H

#include <muster/app.h>

struct json_t;
struct mrt_app_source;
struct mrt_at;

/* Create a new definition. The caller must unref it, and may use it only if at->problems
 * is empty (json/problems.h). Never returns NULL. source->base is not used. */
struct mu_app *mrt_pod_decode(const struct mrt_at *at,
                              const struct json_t *body,
                              const struct mrt_app_source *source);
/* Write all members into the JSON object that is open in w. */
void mrt_pod_definition_write(struct mu_jw *w, const struct mu_app *app);

#endif

/* `fetch` of an app, and its old form `uris`: the files that are put into the sandbox
 * before the task starts. */
#ifndef MRT_CODEC_FETCH_H
#define MRT_CODEC_FETCH_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_fetch_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
void mrt_fetch_write(struct mu_jw *w, const struct mu_app *app);

/* Read the member `key`, a list in the form of `fetch`. In the containers of pods, this
 * member is called `artifacts`. */
void mrt_artifacts_decode(const struct mrt_at *at,
                          const struct json_t *o,
                          const char *key,
                          struct mu_uris *out);
void mrt_artifacts_write(struct mu_jw *w, const char *key, const struct mu_uris *uris);

#endif

/* `dependencies` of an app or a group: the other apps that must be running before this
 * app or group starts. */
#ifndef MRT_CODEC_DEPENDENCIES_H
#define MRT_CODEC_DEPENDENCIES_H

#include <muster/app.h>

struct json_t;
struct mrt_at;
struct mrt_problems;

/* Append the absolute ids of `dependencies` to out. `self` is the id of the app or group
 * that has the dependencies. Relative ids start at the parent group of `self`. */
void mrt_dependencies_read(const struct mrt_at *at,
                           const struct json_t *body,
                           const char *self,
                           struct mu_strings *out);
/* Replace the dependencies of the app, if the body has the member `dependencies`. */
void mrt_dependencies_decode(const struct mrt_at *at,
                             const struct json_t *body,
                             struct mu_app *app);
void mrt_dependencies_write(struct mu_jw *w, const struct mu_app *app);
/* Append an absolute id. Returns false if the request has reached its limit of bytes. */
bool mrt_dependencies_add(struct mrt_problems *p, const char *id, struct mu_strings *out);

#endif

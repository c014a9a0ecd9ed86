/* Muster's own members of apps and pods, which Marathon lacks. Each is one row of the
 * table in codec_own.c.
 *
 * Some of Marathon's clients break on members that they do not know, and others drop them
 * when they send an app back. So a definition that does not name such a member keeps the
 * stored value, even if it replaces all other members. `null` removes the value. The
 * functions that write a definition leave these members out. */
#ifndef MRT_CODEC_OWN_H
#define MRT_CODEC_OWN_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* Finds the stored definition of an app or pod. find() returns a new reference, or NULL.
 * Zeroed: nothing is kept. */
struct mrt_stored {
    struct mu_app *(*find)(const void *arg, const char *id, bool is_pod);
    const void *arg;
    /* Reads the fields that plugins own, after all other members. `kept` is the
     * definition whose fields stay unless the body names them, or NULL. */
    void (*decode_fields)(const void *arg,
                          const struct mrt_at *at,
                          const struct json_t *body,
                          const struct mu_app *kept,
                          struct mu_app *app);
};

/* Read and check these members, after all others. stored may be NULL.
 * `base` is the app that a partial update has begun with, or NULL. `app` is then a copy
 * of it, which has the values already. */
void mrt_own_decode(const struct mrt_at *at,
                    const struct json_t *body,
                    const struct mu_app *base,
                    const struct mrt_stored *stored,
                    struct mu_app *app);
/* Refuse the member `build`, which only the command line reads. */
void mrt_refuse_build(const struct mrt_at *at, const struct json_t *body);
/* Write those that the app has into the JSON object that is open in w. */
void mrt_own_write(struct mu_jw *w, const struct mu_app *app);

#endif

/* See codec_anonymous.h. */
#include "definitions/own/codec_anonymous.h"

#include <string.h>

#include "definitions/json/members.h"

#define ANONYMOUS_KEY "anonymousVolumes"

enum { ANONYMOUS_MAX = 256 };

void mrt_anonymous_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    struct mu_pairs *out = &app->anonymous_volumes;
    mu_pairs_release(out);
    (void)mrt_read_pairs(at, body, ANONYMOUS_KEY, out); /* it reports a wrong type */
    bool is_valid = out->count <= ANONYMOUS_MAX;
    for (size_t i = 0; i < out->count; i++) {
        const struct mu_pair *p = &out->v[i];
        is_valid &= p->key[0] == '/' &&
                    (strcmp(p->value, "data") == 0 || strcmp(p->value, "temporary") == 0);
    }
    if (!is_valid) {
        mrt_refuse(at, ANONYMOUS_KEY,
                   "must map at most 256 absolute paths to \"data\" or \"temporary\"");
    }
}

void mrt_anonymous_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_pairs_copy(&app->anonymous_volumes, &stored->anonymous_volumes);
}

void mrt_anonymous_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->anonymous_volumes.count > 0) {
        mrt_pairs_write(w, ANONYMOUS_KEY, &app->anonymous_volumes);
    }
}

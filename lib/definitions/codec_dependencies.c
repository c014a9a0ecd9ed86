/* See codec_dependencies.h. */
#include "definitions/codec_dependencies.h"

#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/app_id.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"

bool mrt_dependencies_add(struct mrt_problems *p, const char *id, struct mu_strings *out)
{
    /* In memory, even a short id takes this many bytes. */
    enum { OVERHEAD_BYTES = 48 };
    bool has_room = mrt_problems_spend(p, strlen(id) + OVERHEAD_BYTES);
    if (has_room) {
        mu_strings_add(out, id);
    }
    return has_room;
}

void mrt_dependencies_read(const struct mrt_at *at,
                           const json_t *body,
                           const char *self,
                           struct mu_strings *out)
{
    struct mu_strings texts = {0};
    (void)mrt_read_strings(at, body, "dependencies", &texts);
    for (size_t i = 0; i < texts.count; i++) {
        char path[MRT_PATH_MAX], parent[MU_APP_ID_MAX + 4], id[MU_APP_ID_MAX];
        /* Relative ids start at the group that contains this app or group. */
        (void)snprintf(parent, sizeof(parent), "%s/..", self);
        mrt_path_index(at, "dependencies", i, path);
        if (mrt_app_id_normalise(texts.v[i], parent, id, sizeof(id)) == 0) {
            /* Refuse an invalid id. No app can have such an id, so the dependency would
             * silently have no effect. */
            mrt_app_id_check(id, path, at->problems);
            if (!mrt_dependencies_add(at->problems, id, out)) {
                break;
            }
        } else {
            mrt_problem_add(at->problems, MRT_MODEL, path, "an id is too long");
        }
    }
    mu_strings_release(&texts);
}

void mrt_dependencies_decode(const struct mrt_at *at,
                             const json_t *body,
                             struct mu_app *app)
{
    if (mrt_read_array(at, body, "dependencies") != NULL) {
        mu_strings_release(&app->dependencies);
        mrt_dependencies_read(at, body, app->id == NULL ? "" : app->id,
                              &app->dependencies);
    }
}

void mrt_dependencies_write(struct mu_jw *w, const struct mu_app *app)
{
    mrt_strings_write(w, "dependencies", &app->dependencies);
}

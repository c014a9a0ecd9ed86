/* See codec_ends.h. */
#include "definitions/own/codec_ends.h"

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

static void refuse_end_rule(const struct mrt_at *at,
                            const char *key,
                            const char *obstacle,
                            bool is_kept)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, key, path);
    if (obstacle != NULL) {
        mrt_problem_add(
            at->problems, MRT_MODEL, path, "is not possible for %s.%s", obstacle,
            is_kept ? " The stored definition has this field. Send false to remove it."
                    : "");
    }
}

void mrt_finish_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->may_finish = mrt_read_bool(at, body, "mayFinish", &value) && value;
}

void mrt_finish_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->may_finish = stored->may_finish;
}

void mrt_finish_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    /* The scheduler has one count of finished instances, for one configuration. */
    refuse_end_rule(at, "mayFinish",
                    !app->may_finish            ? NULL
                    : app->every_host           ? "an app with 'everyHost'"
                    : app->holds_only           ? "an app with 'holdsOnly'"
                    : app->release.canaries > 0 ? "a release with canaries"
                                                : NULL,
                    is_kept);
}

void mrt_finish_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->may_finish) {
        mu_jw_kv_bool(w, "mayFinish", true);
    }
}

void mrt_early_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->may_end_at_start = mrt_read_bool(at, body, "mayEndAtStart", &value) && value;
}

void mrt_early_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->may_end_at_start = stored->may_end_at_start;
}

void mrt_early_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->may_end_at_start) {
        mu_jw_kv_bool(w, "mayEndAtStart", true);
    }
}

void mrt_docker_stop_decode(const struct mrt_at *at,
                            const json_t *body,
                            struct mu_app *app)
{
    bool value = false;
    app->docker_stop = mrt_read_bool(at, body, "dockerStop", &value) && value;
}

void mrt_docker_stop_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->docker_stop = stored->docker_stop && app->container_type == MU_CONTAINER_DOCKER;
}

void mrt_docker_stop_settle(const struct mrt_at *at,
                            const struct mu_app *app,
                            bool is_kept)
{
    bool fits = !app->docker_stop || app->container_type == MU_CONTAINER_DOCKER;
    refuse_end_rule(at, "dockerStop", fits ? NULL : "an app without a Docker container",
                    is_kept);
}

void mrt_docker_stop_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->docker_stop) {
        mu_jw_kv_bool(w, "dockerStop", true);
    }
}

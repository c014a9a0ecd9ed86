/* See codec_release.h. */
#include "definitions/own/codec_release.h"

#include "common/json_members.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

static const char *const release_promotions[] = {"auto", "manual", NULL};
static const char *const release_reactions[] = {"rollback", "pause", NULL};

void mrt_release_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *o = mrt_read_object(at, body, "release");
    struct mu_release_policy *p = &app->release;
    char path[MRT_PATH_MAX];
    int64_t canaries = 0, watch = 30, deadline = 600;
    *p = (struct mu_release_policy){0};
    if (o == NULL) {
        return;
    }
    mrt_path(at, "release", path);
    const struct mrt_at in = {at->problems, path};
    (void)mrt_read_int(&in, o, "canary", 0, MRT_INSTANCES_MAX, &canaries);
    (void)mrt_read_int(&in, o, "watchSeconds", 0, INT32_MAX, &watch);
    (void)mrt_read_int(&in, o, "deadlineSeconds", 1, INT32_MAX, &deadline);
    p->is_set = true;
    p->canaries = (uint32_t)canaries;
    p->watch_ms = (uint64_t)watch * 1000;
    p->deadline_ms = (uint64_t)deadline * 1000;
    p->promotes_by_hand = mrt_read_enum(&in, o, "promote", release_promotions) == 1;
    p->pauses_on_failure = mrt_read_enum(&in, o, "onFailure", release_reactions) == 1;
}

void mrt_release_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->release = stored->release;
}

/* Return why no additional instance can run beside the others, or NULL. */
static const char *canary_obstacle(const struct mu_app *app)
{
    bool has_own_volume = app->disk_count > 0;
    for (size_t i = 0; i < app->externals.count; i++) {
        has_own_volume = has_own_volume || !app->externals.v[i].is_shared;
    }
    return has_own_volume    ? "a volume belongs to one instance"
           : app->every_host ? "'everyHost' allows one instance on each host"
                             : NULL;
}

void mrt_release_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    char path[MRT_PATH_MAX];
    const char *obstacle = app->release.canaries > 0 ? canary_obstacle(app) : NULL;
    if (obstacle != NULL) {
        mrt_path(at, "release/canary", path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "needs additional instances, but %s. %s", obstacle,
                        is_kept ? "The stored definition has this member. Send a "
                                  "'release' without it."
                                : "Leave it out: the deadline, the watch and the "
                                  "rollback work without canaries.");
    }
    if (app->release.promotes_by_hand && app->release.canaries == 0) {
        mrt_refuse(at, "release/promote",
                   "is \"manual\", but there are no canaries to promote. Set 'canary' to "
                   "1 or more, or leave 'promote' out.");
    }
}

void mrt_release_write(struct mu_jw *w, const struct mu_app *app)
{
    const struct mu_release_policy *p = &app->release;
    if (!p->is_set) {
        return;
    }
    plug_kv_object(w, "release");
    mu_jw_kv_int(w, "canary", p->canaries);
    mu_jw_kv_string(w, "promote", release_promotions[p->promotes_by_hand]);
    plug_kv_uint(w, "watchSeconds", p->watch_ms / 1000);
    plug_kv_uint(w, "deadlineSeconds", p->deadline_ms / 1000);
    mu_jw_kv_string(w, "onFailure", release_reactions[p->pauses_on_failure]);
    mu_jw_object_end(w);
}

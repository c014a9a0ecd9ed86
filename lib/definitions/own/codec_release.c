/* See codec_release.h. */
#include "definitions/own/codec_release.h"

#include <stdio.h>
#include <string.h>

#include "definitions/app_id.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"
#include "services/traffic/evidence.h"

static const char *const release_promotions[] = {"auto", "manual", NULL};
static const char *const release_reactions[] = {"rollback", "pause", NULL};
/* In the order of enum mu_traffic_action, from MU_TRAFFIC_FAIL on. */
static const char *const traffic_actions[] = {"fail", "warn", "off", NULL};

/* The second limit is JOB_ID_MAX of jobs/job.h. */
enum { BEFORE_JOBS_MAX = 32, BEFORE_ID_MAX = 160 };

static bool is_job_id(const char *id)
{
    for (const char *name = id;; name++) {
        size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
        if (len == 0 || name[0] == '-' || name[len - 1] == '-') {
            return false;
        }
        name += len;
        if (*name != '.') {
            return *name == '\0' && name - id <= BEFORE_ID_MAX;
        }
    }
}

bool mrt_job_id_resolve(const char *text, const char *group, char out[MU_APP_ID_MAX])
{
    char path[MU_APP_ID_MAX];
    bool is_whole = strchr(text, '.') != NULL && strchr(text, '/') == NULL;
    if (text[0] == '\0' ||
        mrt_app_id_normalise(text, is_whole ? NULL : group, path, sizeof(path)) < 0) {
        return false;
    }
    (void)snprintf(out, MU_APP_ID_MAX, "%s", path + 1);
    for (char *slash = out; (slash = strchr(slash, '/')) != NULL;) {
        *slash = '.';
    }
    return true;
}

static void
add_job(const struct mrt_at *at, const char *path, const char *text, struct mu_app *app)
{
    char id[MU_APP_ID_MAX], group[MU_APP_ID_MAX + 4];
    (void)snprintf(group, sizeof(group), "%s/..", app->id != NULL ? app->id : "");
    if (!mrt_job_id_resolve(text, group, id) || !is_job_id(id)) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "is not a valid job id. An id has at most %d characters: names "
                        "of lower-case letters, digits and inner dashes, joined by dots.",
                        BEFORE_ID_MAX);
        return;
    }
    for (size_t i = 0; i < app->jobs_before.count; i++) {
        if (strcmp(app->jobs_before.v[i], id) == 0) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "names the job %s a second time. Name each job once.", id);
            return;
        }
    }
    mu_strings_add(&app->jobs_before, id);
}

static void read_before(const struct mrt_at *at, const json_t *o, struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    const json_t *v = mrt_get(at, o, "before");
    struct mu_strings texts = {0};
    mrt_path(at, "before", path);
    if (json_is_string(v)) {
        add_job(at, path, json_string_value(v), app);
    } else if (json_array_size(v) > BEFORE_JOBS_MAX) {
        mrt_problem_add(at->problems, MRT_MODEL, path, "may name at most %d jobs.",
                        BEFORE_JOBS_MAX);
    } else {
        (void)mrt_read_strings(at, o, "before", &texts);
    }
    for (size_t i = 0; i < texts.count; i++) {
        mrt_path_index(at, "before", i, path);
        add_job(at, path, texts.v[i], app);
    }
    mu_strings_release(&texts);
}

static void write_before(struct mu_jw *w, const struct mu_app *app)
{
    if (app->jobs_before.count == 0) {
        return;
    }
    bool is_in_group = strrchr(app->id, '/') != app->id;
    plug_kv_array(w, "before");
    for (size_t i = 0; i < app->jobs_before.count; i++) {
        char text[MU_APP_ID_MAX];
        const char *id = app->jobs_before.v[i];
        /* Without the slash, this name would be read as a job of the app's group. */
        (void)snprintf(text, sizeof(text), "%s%s",
                       is_in_group && strchr(id, '.') == NULL ? "/" : "", id);
        mu_jw_string(w, text);
    }
    mu_jw_array_end(w);
}

static void
read_traffic(const struct mrt_at *at, const json_t *release, struct mu_app *app)
{
    const json_t *o = mrt_read_object(at, release, "traffic");
    char path[MRT_PATH_MAX];
    int64_t min_requests = 0, slow_ms = 0;
    if (o == NULL) {
        return;
    }
    mrt_path(at, "traffic", path);
    const struct mrt_at in = {at->problems, path};
    int action = mrt_read_enum(&in, o, "action", traffic_actions);
    (void)mrt_read_int(&in, o, "minRequests", 1, INT32_MAX, &min_requests);
    (void)mrt_read_int(&in, o, "slowMs", 1, 3600000, &slow_ms);
    app->traffic_action =
        action < 0 ? MU_TRAFFIC_DEFAULT : MU_TRAFFIC_FAIL + (uint32_t)action;
    app->traffic_min_requests = (uint32_t)min_requests;
    app->traffic_slow_ms = (uint32_t)slow_ms;
}

/* Defaults are left out, because that of `action` follows `canary`. */
static void write_traffic(struct mu_jw *w, const struct mu_app *app)
{
    if (!plug_has_traffic_rule(app)) {
        return;
    }
    plug_kv_object(w, "traffic");
    if (app->traffic_action != MU_TRAFFIC_DEFAULT) {
        mu_jw_kv_string(w, "action",
                        traffic_actions[app->traffic_action - MU_TRAFFIC_FAIL]);
    }
    if (app->traffic_min_requests > 0) {
        plug_kv_uint(w, "minRequests", app->traffic_min_requests);
    }
    if (app->traffic_slow_ms > 0) {
        plug_kv_uint(w, "slowMs", app->traffic_slow_ms);
    }
    mu_jw_object_end(w);
}

void mrt_release_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *o = mrt_read_object(at, body, "release");
    struct mu_release_policy *p = &app->release;
    char path[MRT_PATH_MAX];
    int64_t canaries = 0, watch = 30, deadline = 600;
    *p = (struct mu_release_policy){0};
    app->traffic_action = app->traffic_min_requests = app->traffic_slow_ms = 0;
    app->rolls_back_over_data = false;
    mu_strings_release(&app->jobs_before);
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
    (void)mrt_read_bool(&in, o, "overData", &app->rolls_back_over_data);
    read_before(&in, o, app);
    read_traffic(&in, o, app);
}

void mrt_release_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->release = stored->release;
    app->rolls_back_over_data = stored->rolls_back_over_data;
    app->traffic_action = stored->traffic_action;
    app->traffic_min_requests = stored->traffic_min_requests;
    app->traffic_slow_ms = stored->traffic_slow_ms;
    mu_strings_release(&app->jobs_before);
    mu_strings_copy(&app->jobs_before, &stored->jobs_before);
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
        mrt_problem_add(
            at->problems, MRT_MODEL, path, "needs additional instances, but %s. %s",
            obstacle,
            is_kept ? "The stored definition has this field. Send a 'release' without it."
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
    if (app->rolls_back_over_data) {
        mu_jw_kv_bool(w, "overData", true);
    }
    write_before(w, app);
    write_traffic(w, app);
    mu_jw_object_end(w);
}

/* See codec_pod_scheduling.h. */
#include "definitions/codec_pod_scheduling.h"

#include <stdlib.h>

#include <muster/json_writer.h>

#include "definitions/codec_constraints.h"
#include "definitions/codec_resources.h"
#include "definitions/codec_roles.h"
#include "definitions/codec_strategies.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "definitions/volumes/codec_disks.h"
#include "kit/json_members.h"

/* Return the object in the member key, and write the JSON path of that object to path. */
static json_t *
enter(const struct mrt_at *at, const json_t *o, const char *key, char *path)
{
    mrt_path(at, key, path);
    return mrt_read_object(at, o, key);
}

void mrt_pod_scaling_decode(const struct mrt_at *at,
                            const json_t *body,
                            struct mu_app *app)
{
    static const char *const kinds[] = {"fixed", NULL};
    char path[MRT_PATH_MAX];
    int64_t n;
    json_t *o = enter(at, body, "scaling", path);
    const struct mrt_at in = {at->problems, path};
    (void)mrt_read_enum(&in, o, "kind", kinds);
    mrt_drop(&in, o, "maxInstances",
             "has no effect, because only 'instances' sets the number of instances.");
    if (mrt_read_int(&in, o, "instances", 0, MRT_INSTANCES_MAX, &n)) {
        app->instances = (uint32_t)n;
    }
}

/* Read a number of seconds, which may be a fraction. */
static void
read_delay(const struct mrt_at *in, const json_t *o, const char *key, uint64_t *out_ms)
{
    int64_t ms = -1;
    mrt_amount_decode(in, o, key, &ms);
    if (ms > (int64_t)INT32_MAX * 1000) {
        mrt_refuse(in, key, "must not be longer than 2147483647 seconds");
    } else if (ms >= 0) {
        *out_ms = (uint64_t)ms;
    }
}

static void
decode_backoff(const struct mrt_at *at, const json_t *scheduling, struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    json_t *o = enter(at, scheduling, "backoff", path);
    const struct mrt_at in = {at->problems, path};
    read_delay(&in, o, "backoff", &app->backoff_ms);
    read_delay(&in, o, "maxLaunchDelay", &app->max_launch_delay_ms);
    mrt_backoff_factor_decode(&in, o, app);
}

/* Apps have the three parts of a constraint in a list, and pods have them in an
 * object. */
static void
decode_constraint(const struct mrt_at *in, const json_t *e, struct mu_app *app)
{
    static const char *const members[] = {"fieldName", "operator", "value"};
    struct mu_strings parts = {0};
    for (size_t i = 0; i < 3; i++) {
        char *text = NULL;
        if (mrt_read_word(in, e, members[i], &text)) {
            mu_strings_add(&parts, text);
        } else if (i < 2) {
            char path[MRT_PATH_MAX];
            mrt_path(in, members[i], path);
            mrt_problem_add(in->problems, MRT_SHAPE, path, "error.path.missing");
        }
        free(text);
    }
    if (parts.count >= 2 && !mrt_problems_shape(in->problems)) {
        mrt_constraint_add(in, in->path, &parts, app);
    }
    mu_strings_release(&parts);
}

static void
decode_placement(const struct mrt_at *at, const json_t *scheduling, struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    json_t *o = enter(at, scheduling, "placement", path);
    const struct mrt_at in = {at->problems, path};
    size_t i;
    json_t *e;
    json_array_foreach (mrt_read_array(&in, o, "constraints"), i, e) {
        char here[MRT_PATH_MAX];
        mrt_path_index(&in, "constraints", i, here);
        decode_constraint(&(struct mrt_at){at->problems, here}, e, app);
    }
    /* Marathon writes an empty list into pods that accept every role. Apps leave the
     * member out. */
    if (json_array_size(mrt_read_array(&in, o, "acceptedResourceRoles")) > 0) {
        mrt_roles_decode(&in, o, app);
    } else {
        mrt_drop(
            &in, o, "role",
            "has no effect without 'acceptedResourceRoles'. Use the pod's own 'role'.");
    }
}

void mrt_pod_scheduling_decode(const struct mrt_at *at,
                               const json_t *body,
                               struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    mrt_pod_scaling_decode(at, body, app);
    json_t *o = enter(at, body, "scheduling", path);
    const struct mrt_at in = {at->problems, path};
    decode_backoff(&in, o, app);
    mrt_upgrade_decode(&in, o, "upgrade", &app->upgrade);
    decode_placement(&in, o, app);
    mrt_replacement_decode(&in, o, app);
    mrt_disks_default(&in, o, NULL, app);
}

static void placement_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_object(w, "placement");
    plug_kv_array(w, "constraints");
    for (size_t i = 0; i < app->constraint_count; i++) {
        const struct mu_constraint *c = &app->constraints[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "fieldName", c->field);
        mu_jw_kv_string(w, "operator", mu_constraint_op_name(c->op));
        plug_kv_optional(w, "value", c->value);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mrt_strings_write(w, "acceptedResourceRoles", &app->accepted_roles);
    mu_jw_object_end(w);
}

void mrt_pod_scheduling_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_object(w, "scaling");
    mu_jw_kv_string(w, "kind", "fixed");
    mu_jw_kv_int(w, "instances", app->instances);
    mu_jw_object_end(w);
    plug_kv_object(w, "scheduling");
    plug_kv_object(w, "backoff");
    /* mu_jw_kv_milli() divides by 1000, so it converts the two times from ms to
     * seconds. */
    mu_jw_kv_milli(w, "backoff", (int64_t)app->backoff_ms);
    mu_jw_kv_milli(w, "backoffFactor", app->backoff_factor_milli);
    mu_jw_kv_milli(w, "maxLaunchDelay", (int64_t)app->max_launch_delay_ms);
    mu_jw_object_end(w);
    mrt_upgrade_write(w, "upgrade", &app->upgrade);
    placement_write(w, app);
    mrt_replacement_write(w, app);
    mu_jw_object_end(w);
}

/* See codec_resources.h. */
#include "definitions/codec_resources.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

void mrt_amount_decode(const struct mrt_at *at,
                       const json_t *body,
                       const char *key,
                       int64_t *out)
{
    int64_t milli;
    if (!mrt_read_milli(at, body, key, &milli)) {
        return;
    }
    if (milli < 0) {
        char path[MRT_PATH_MAX], text[MRT_DOUBLE_TEXT];
        mrt_path(at, key, path);
        mrt_double_text((double)milli / 1000.0, text);
        mrt_problem_add(at->problems, MRT_MODEL, path, "got %s, expected 0.0 or more",
                        text);
        return;
    }
    *out = milli;
}

static void
decode_limit(const struct mrt_at *at, const json_t *limits, const char *key, int64_t *out)
{
    /* A string with digits may be a number in quotation marks, which mrt_amount_decode()
     * accepts. The only valid string without digits is "unlimited". */
    const json_t *v = mrt_get(at, limits, key);
    if (json_is_string(v) && strcasecmp(json_string_value(v), "unlimited") == 0) {
        *out = MU_UNLIMITED;
    } else if (json_is_string(v) && strpbrk(json_string_value(v), "0123456789") == NULL) {
        char path[MRT_PATH_MAX];
        mrt_path(at, key, path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "'%s' is an invalid resource limit. It must be 'unlimited' or a "
                        "number",
                        json_string_value(v));
    } else {
        mrt_amount_decode(at, limits, key, out);
    }
}

void mrt_limits_decode(const struct mrt_at *at, const json_t *body, struct mu_limits *out)
{
    json_t *limits = mrt_read_object(at, body, "resourceLimits");
    if (limits != NULL) {
        char path[MRT_PATH_MAX];
        mrt_path(at, "resourceLimits", path);
        const struct mrt_at in = {at->problems, path};
        /* The object replaces all stored limits, as codec_app.c describes. */
        *out = (struct mu_limits){0};
        decode_limit(&in, limits, "cpus", &out->cpus_milli);
        decode_limit(&in, limits, "mem", &out->mem_milli);
    }
}

void mrt_resources_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    int64_t n;
    /* Without this limit, a typing error could make the scheduler plan billions of
     * tasks. */
    if (mrt_read_int(at, body, "instances", 0, MRT_INSTANCES_MAX, &n)) {
        app->instances = (uint32_t)n;
    }
    /* Marathon stores these amounts as doubles. Muster stores whole thousandths, so sums
     * over many tasks have no rounding errors. */
    mrt_amount_decode(at, body, "cpus", &app->cpus_milli);
    mrt_amount_decode(at, body, "mem", &app->mem_milli);
    mrt_amount_decode(at, body, "disk", &app->disk_milli);
    if (mrt_read_int(at, body, "gpus", 0, MRT_INSTANCES_MAX, &n)) {
        app->gpus = (uint32_t)n;
    }
    mrt_limits_decode(at, body, &app->limits);
}

static void
check_limit(const struct mrt_at *at, const char *key, int64_t limit, int64_t request)
{
    /* Only a positive limit can be too low. 0 means that no limit is given, and
     * MU_UNLIMITED is negative. */
    if (limit > 0 && limit < request) {
        char path[MRT_PATH_MAX], text[MRT_DOUBLE_TEXT];
        (void)snprintf(path, sizeof(path), "%s/resourceLimits/%s", at->path, key);
        mrt_double_text((double)request / 1000.0, text);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "resource limit must be greater than or equal to requested "
                        "resource (%s)",
                        text);
    }
}

void mrt_limits_settle(const struct mrt_at *at,
                       const struct mu_limits *limits,
                       int64_t cpus_milli,
                       int64_t mem_milli)
{
    check_limit(at, "cpus", limits->cpus_milli, cpus_milli);
    check_limit(at, "mem", limits->mem_milli, mem_milli);
}

void mrt_resources_settle(const struct mrt_at *at, const struct mu_app *app)
{
    mrt_limits_settle(at, &app->limits, app->cpus_milli, app->mem_milli);
    if (app->gpus > 0 && app->has_container &&
        app->container_type == MU_CONTAINER_DOCKER) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "GPU resources only work with the Mesos containerizer");
    }
}

void mrt_resources_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_int(w, "instances", app->instances);
    mu_jw_kv_milli(w, "cpus", app->cpus_milli);
    mu_jw_kv_milli(w, "mem", app->mem_milli);
    mu_jw_kv_milli(w, "disk", app->disk_milli);
    mu_jw_kv_int(w, "gpus", app->gpus);
}

/* See codec_external.h. The agent's --volume_program decides which providers and options
 * exist. So this file checks a rule of Marathon only if the rule concerns the scheduler
 * or catches mistakes early. */
#include "definitions/volumes/codec_external.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_strategies.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

#define MILLI_PER_GIB 1024000 /* thousandths of a MiB in one GiB */
#define SIZE_MAX_GIB 1000000000

static bool is_csi(const struct mu_external_volume *v)
{
    return v->provider != NULL && strcmp(v->provider, "csi") == 0;
}

/* Options of CSI volumes may be objects. They are stored as JSON, with sorted members, so
 * that a definition which a client sends back is equal to the stored definition. The
 * caller frees the result. */
static char *encode_option(const json_t *value)
{
    return json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
}

/* ---- reading ---- */

static void decode_csi_options(const struct mrt_at *at,
                               const json_t *external,
                               struct mu_external_volume *v)
{
    json_t *options = mrt_read_object(at, external, "options");
    const char *key;
    json_t *value;
    json_object_foreach (options, key, value) {
        const char *text = mrt_plain_text(value);
        char *json = text == NULL ? encode_option(value) : NULL;
        mu_pairs_add(&v->options, key, text != NULL ? text : json);
        free(json);
    }
    /* The options are a map, so they may have other members too. */
    const json_t *access = json_object_get(options, "access");
    const char *mode = json_string_value(json_object_get(access, "mode"));
    /* In the mode MULTI_NODE_SINGLE_WRITER, tasks can share the volume only if they mount
     * it read-only. */
    v->is_shared = mode != NULL && strncmp(mode, "MULTI_NODE_", 11) == 0 &&
                   (v->read_only || strcmp(mode, "MULTI_NODE_SINGLE_WRITER") != 0);
}

static void decode_options(const struct mrt_at *at,
                           const json_t *external,
                           struct mu_external_volume *v)
{
    if (is_csi(v)) {
        decode_csi_options(at, external, v);
        if (v->is_shared) {
            MRT_ALLOW(at, external, "shared");
        } else {
            mrt_drop(at, external, "shared",
                     "has no effect with the provider 'csi'. Set 'options.access.mode'.");
        }
        return;
    }
    (void)mrt_read_pairs(at, external, "options", &v->options);
    (void)mrt_read_bool(at, external, "shared", &v->is_shared);
    if (v->provider != NULL && strcmp(v->provider, "dvdi") == 0 &&
        mu_pairs_get(&v->options, "dvdi/driver") == NULL) {
        mrt_refuse(at, "options(\"dvdi/driver\")", "not defined");
    }
}

void mrt_external_decode(const struct mrt_at *at,
                         const json_t *volume,
                         const char *container_path,
                         bool is_read_only,
                         struct mu_app *app)
{
    const json_t *external = mrt_read_object(at, volume, "external");
    char path[MRT_PATH_MAX];
    mrt_path(at, "external", path);
    const struct mrt_at in = {at->problems, path};
    if (container_path == NULL || container_path[0] == '\0') {
        mrt_refuse(at, "containerPath", "must not be empty");
    }
    struct mu_external_volume *v = mu_external_volumes_add(&app->externals);
    int64_t size = 0;
    mu_text_set(&v->container_path, container_path != NULL ? container_path : "");
    v->read_only = is_read_only;
    (void)mrt_read_word(&in, external, "name", &v->name);
    (void)mrt_read_word(&in, external, "provider", &v->provider);
    if (mrt_read_int(&in, external, "size", 0, SIZE_MAX_GIB, &size)) {
        v->size_milli = size * MILLI_PER_GIB;
    }
    const struct {
        const char *key, *value;
    } needed[] = {{"name", v->name}, {"provider", v->provider}};
    for (size_t i = 0; i < 2; i++) {
        if (needed[i].value == NULL || needed[i].value[0] == '\0') {
            mrt_refuse(&in, needed[i].key, "must not be empty");
        }
    }
    decode_options(&in, external, v);
}

/* ---- rules for the app ---- */

static bool has_own_volume(const struct mu_app *app)
{
    for (size_t i = 0; app != NULL && i < app->externals.count; i++) {
        if (!app->externals.v[i].is_shared) {
            return true;
        }
    }
    return false;
}

void mrt_external_default(const struct mrt_at *at,
                          const json_t *body,
                          const struct mu_app *base,
                          struct mu_app *app)
{
    /* Set the defaults only when the app gets its first unshared volume. The stored
     * strategies were chosen for an app without such a volume. */
    if (!has_own_volume(app) || has_own_volume(base)) {
        return;
    }
    mrt_strategies_for_volumes(at, body, app);
}

static bool has_twins(const struct mu_external_volumes *all)
{
    json_t *names = json_object();
    bool has = false;
    for (size_t i = 0; i < all->count && !has; i++) {
        const char *name = all->v[i].name;
        if (name != NULL) {
            has = json_object_get(names, name) != NULL;
            (void)json_object_set_new_nocheck(names, name, json_null());
        }
    }
    json_decref(names);
    return has;
}

void mrt_external_settle(const struct mrt_at *at, const struct mu_app *app)
{
    if (has_twins(&app->externals)) {
        mrt_refuse(at, "container/volumes", "Volume names must be unique");
        return;
    }
    if (!has_own_volume(app)) {
        return;
    }
    char path[MRT_PATH_MAX];
    if (app->instances > 1) {
        mrt_path(at, "instances", path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "Number of instances is limited to 1 when declaring external "
                        "volumes that are not shared in app [%s]",
                        app->id);
    }
    if (app->upgrade.max_over_ppm != 0) {
        char text[MRT_DOUBLE_TEXT];
        mrt_double_text(app->upgrade.max_over_ppm / 1e6, text);
        mrt_path(at, "upgradeStrategy/maximumOverCapacity", path);
        mrt_problem_add(at->problems, MRT_MODEL, path, "got %s, expected 0.0", text);
    }
}

/* ---- writing ---- */

/* Return true if text is an object or an array, exactly as encode_option() writes it. The
 * stored option does not record its JSON type, and a user's string may also begin with a
 * bracket. So a text with any other layout is treated as a string, even if it is valid
 * JSON. If the answer showed such a string as an object, a client that sends the answer
 * back would change the app. */
static bool is_encoded_option(const char *text)
{
    if (text[0] != '{' && text[0] != '[') {
        return false;
    }
    json_t *value = json_loads(text, 0, NULL);
    char *encoded = value != NULL ? encode_option(value) : NULL;
    bool is_same = encoded != NULL && strcmp(encoded, text) == 0;
    free(encoded);
    json_decref(value);
    return is_same;
}

static void write_options(struct mu_jw *w, const struct mu_external_volume *v)
{
    plug_kv_object(w, "options");
    for (size_t i = 0; i < v->options.count; i++) {
        const char *value = v->options.v[i].value;
        mu_jw_key(w, v->options.v[i].key);
        if (is_csi(v) && is_encoded_option(value)) {
            mu_jw_raw(w, value, strlen(value));
        } else {
            mu_jw_string(w, value);
        }
    }
    mu_jw_object_end(w);
}

void mrt_external_write(struct mu_jw *w, const struct mu_external_volume *v)
{
    mu_jw_kv_string(w, "containerPath", v->container_path);
    mu_jw_kv_string(w, "mode", v->read_only ? "RO" : "RW");
    plug_kv_object(w, "external");
    mu_jw_kv_string(w, "name", v->name);
    mu_jw_kv_string(w, "provider", v->provider);
    write_options(w, v);
    if (v->size_milli != 0) {
        mu_jw_kv_int(w, "size", v->size_milli / MILLI_PER_GIB);
    }
    if (v->is_shared && !is_csi(v)) {
        mu_jw_kv_bool(w, "shared", true);
    }
    mu_jw_object_end(w);
}

/* See codec_fields.h. */
#include "fields/codec_fields.h"

#include "apps/app_fields.h"
#include "fields/codec_schema.h"
#include "kit/alloc.h"

#define FIELD_FORM (JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY)

struct field_reader {
    const struct plug_viewer *viewer;
    const struct mrt_at *at;
    const json_t *body;
    const struct mu_app *kept; /* NULL: none */
    struct mu_app *app;
    struct mu_pairs unchecked; /* the keys are fields that the body may be changing */
};

static void add_owned_field(const struct field_reader *r, const struct mu_app_field *f)
{
    const struct mu_app_field *rival = plug_instances_owner(r->app);
    if ((f->traits & MU_FIELD_OWNS_INSTANCES) != 0 &&
        (rival != NULL || r->app->every_host)) {
        mu_auto_free char *text = plug_format(
            "sets the number of instances, and so does '%s'. Remove one of them.",
            rival != NULL ? rival->name : "everyHost");
        mrt_refuse(r->at, f->name, text);
    }
    mu_app_add_field(r->app, f);
}

/* ---- with the plugin ---- */

int mrt_fields_check(const struct mu_host *host, struct mu_error *err)
{
    const struct mu_field *f;
    void *unused;
    for (size_t i = 0; (f = plug_field_at(host, i, &unused)) != NULL; i++) {
        json_auto_t *schema = json_loads(f->schema, 0, NULL);
        if (!json_is_object(schema)) {
            return mu_fail(
                err, MU_E_INVALID,
                "the schema of the field '%s' is no JSON object; switch its plugin off",
                f->name);
        }
        const char *keyword = mrt_schema_unenforced(schema);
        if (keyword != NULL) {
            return mu_fail(
                err, MU_E_INVALID,
                "Muster cannot enforce '%s' as the schema of the field '%s' has it; move "
                "that rule into the plugin's check, or switch the plugin off",
                keyword, f->name);
        }
    }
    return 0;
}

/* Return the text to store, or NULL after adding problems. The caller frees it. */
static char *
text_to_store(const struct mrt_at *at, const struct mu_field *f, json_t *given)
{
    if (json_dumpb(given, NULL, 0, FIELD_FORM) > MU_FIELD_BYTES_MAX) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "must not have more than %d bytes", MU_FIELD_BYTES_MAX);
        return NULL;
    }
    json_auto_t *schema = json_loads(f->schema, 0, NULL);
    json_auto_t *value = mrt_schema_read(at, schema, given);
    if (value == NULL) {
        return NULL;
    }
    /* With all digits, 0.1 would be shown as 0.10000000000000001. */
    mu_auto_free char *text = json_dumps(value, FIELD_FORM | JSON_REAL_PRECISION(15));
    json_auto_t *again = json_loads(text, JSON_DECODE_ANY, NULL);
    return json_equal(again, value) ? mu_steal(&text) : json_dumps(value, FIELD_FORM);
}

static void
read_owned_field(const struct field_reader *r, const struct mu_field *f, void *owner)
{
    json_t *given = mrt_get(r->at, r->body, f->name);
    const struct mu_app_field *old = NULL;
    if (r->kept != NULL && json_object_get(r->body, f->name) == NULL) {
        old = mu_app_get_field(r->kept, f->name);
    }
    if (given == NULL && old == NULL) {
        return;
    }
    if (r->app->pod != NULL && (f->traits & MU_FIELD_FOR_PODS) == 0) {
        mrt_refuse(r->at, f->name, "is only for apps");
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(r->at, f->name, path);
    const struct mrt_at in = {r->at->problems, path};
    /* A kept value is checked again, because other members or the plugin may be new. */
    json_auto_t *value =
        old != NULL ? json_loads(old->json, JSON_DECODE_ANY, NULL) : json_incref(given);
    mu_auto_free char *text = text_to_store(&in, f, value);
    /* A plugin gets only definitions that are otherwise valid. */
    if (text == NULL || mrt_problems_any(in.problems)) {
        return;
    }
    struct mu_error err = {.text = "is not valid"};
    struct mu_field_check check = {.struct_size = sizeof(check),
                                   .app = r->app,
                                   .json = text,
                                   .min_instances = 1,
                                   .max_instances = UINT32_MAX};
    if (f->check == NULL || f->check(owner, &check, &err) >= 0) {
        add_owned_field(r,
                        &(struct mu_app_field){f->name, text, f->traits,
                                               check.min_instances, check.max_instances});
        return;
    }
    mu_auto_free char *why = plug_format(
        "%s%s", err.text,
        old != NULL ? " (The stored definition has this field. Send null to remove it.)"
                    : "");
    if (check.path != NULL) {
        mrt_refuse(&in, check.path, why);
    } else {
        mrt_refuse(r->at, f->name, why);
    }
}

/* ---- without the plugin ---- */

static bool lacks_plugin(const struct field_reader *r, const char *name)
{
    void *unused;
    return plug_field_named(r->viewer->host, name, &unused) == NULL;
}

static void take_repeated_fields(void *arg, const void *row)
{
    struct field_reader *r = arg;
    const struct mu_app *version = ((const struct mu_app_row *)row)->app;
    for (size_t i = 0; i < version->field_count; i++) {
        const struct mu_app_field *f = &version->fields[i];
        json_t *given = json_object_get(r->body, f->name);
        if (given == NULL || json_is_null(given) ||
            mu_app_get_field(r->app, f->name) != NULL || !lacks_plugin(r, f->name)) {
            continue;
        }
        json_auto_t *stored = json_loads(f->json, JSON_DECODE_ANY, NULL);
        if (mrt_schema_gives(given, stored)) {
            add_owned_field(r, f);
        } else {
            mu_pairs_set(&r->unchecked, f->name, f->json);
        }
    }
}

static void read_ownerless_fields(struct field_reader *r)
{
    for (size_t i = 0; r->kept != NULL && i < r->kept->field_count; i++) {
        const struct mu_app_field *f = &r->kept->fields[i];
        if (json_object_get(r->body, f->name) == NULL && lacks_plugin(r, f->name)) {
            add_owned_field(r, f);
        }
    }
    if (r->app->id != NULL) {
        /* A new app has no versions. */
        (void)plug_view(r->viewer,
                        r->app->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS,
                        r->app->id, take_repeated_fields, r);
    }
    for (size_t i = 0; i < r->unchecked.count; i++) {
        const struct mu_pair *old = &r->unchecked.v[i];
        if (mu_app_get_field(r->app, old->key) == NULL) {
            mrt_refuse(
                r->at, old->key,
                "cannot be changed, because the leading master lacks its plugin. Load "
                "the plugin there, keep the stored value, or remove the field.");
            /* Otherwise it would also be reported as an unknown member. */
            mu_app_add_field(
                r->app, &(struct mu_app_field){.name = old->key, .json = old->value});
        }
    }
    mu_pairs_release(&r->unchecked);
}

/* ---- the whole ---- */

static bool only_scales(const json_t *body)
{
    static const char *const keys[] = {"id", "version", "instances"};
    size_t count = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(keys); i++) {
        count += json_object_get(body, keys[i]) != NULL;
    }
    return count == json_object_size(body);
}

static void settle_owned_count(const struct field_reader *r)
{
    struct mu_app *app = r->app;
    const struct mu_app_field *owner = plug_instances_owner(app);
    /* fields/instances.h refuses a mere scaling that leaves the range. */
    if (owner == NULL || app->instances == 0 || only_scales(r->body)) {
        return;
    }
    const json_t *holder =
        app->pod != NULL ? json_object_get(r->body, "scaling") : r->body;
    if (r->kept != NULL && json_object_get(holder, "instances") == NULL) {
        app->instances = plug_instances_after(r->kept, app);
    }
    uint32_t allowed = plug_within_range(owner, app->instances);
    if (allowed == app->instances || lacks_plugin(r, owner->name)) {
        return;
    }
    app->instances = allowed;
    /* In a file, the number is only where the app begins, and Compose always writes one.
     */
    if (r->kept != NULL) {
        mrt_drop(r->at, holder, "instances",
                 "is outside the range of the field that scales the app. The nearest "
                 "allowed number counts.");
    }
}

void mrt_fields_decode(const struct plug_viewer *v,
                       const struct mrt_at *at,
                       const json_t *body,
                       const struct mu_app *kept,
                       struct mu_app *app)
{
    struct field_reader r = {
        .viewer = v, .at = at, .body = body, .kept = kept, .app = app};
    const struct mu_field *f;
    void *owner;
    mu_app_clear_fields(app);
    for (size_t i = 0; (f = plug_field_at(v->host, i, &owner)) != NULL; i++) {
        read_owned_field(&r, f, owner);
    }
    read_ownerless_fields(&r);
    settle_owned_count(&r);
}

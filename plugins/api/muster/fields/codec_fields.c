/* See codec_fields.h. */
#include "fields/codec_fields.h"

#include <jansson.h>

#include "apps/app_fields.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/answers.h"

/* Defines own_schema and own_names. */
#include "definition_schema.inc" /* NOLINT(include): embed-schema.sh makes it */

static json_t *kind_in(const json_t *schema, const char *kind)
{
    return json_object_get(json_object_get(schema, "$defs"), kind);
}

static json_t *members_in(const json_t *schema, const char *kind)
{
    return json_object_get(kind_in(schema, kind), "properties");
}

static void add_to_schema(json_t *schema, const struct mu_field *f)
{
    json_auto_t *own = json_loads(f->schema, 0, NULL);
    json_auto_t *entry =
        json_pack("{s:O*,s:[O,{s:s}]}", "description",
                  json_object_get(own, "description"), "anyOf", own, "type", "null");
    (void)json_array_append_new(json_object_get(schema, "x-fields"),
                                json_string(f->name));
    (void)json_object_set(members_in(schema, "app"), f->name, entry);
    if ((f->traits & MU_FIELD_FOR_PODS) != 0) {
        (void)json_object_set(members_in(schema, "pod"), f->name, entry);
    }
}

json_t *mst_schema_create(const struct mu_host *host)
{
    json_auto_t *schema =
        json_loadb((const char *)own_schema, sizeof(own_schema), 0, NULL);
    const struct mu_field *f;
    void *unused;
    (void)json_object_set_new(schema, "x-fields", json_array());
    /* The file admits the fields of Muster's own extensions, which may be off here. */
    (void)json_object_del(kind_in(schema, "app"), "patternProperties");
    (void)json_object_del(kind_in(schema, "pod"), "patternProperties");
    for (size_t i = 0; (f = plug_field_at(host, i, &unused)) != NULL; i++) {
        add_to_schema(schema, f);
    }
    return json_incref(schema);
}

/* Parsing the whole schema would cost each start time and memory. */
int mst_fields_check(const struct mu_host *host, struct mu_error *err)
{
    const struct mu_field *f;
    void *unused;
    for (size_t i = 0; (f = plug_field_at(host, i, &unused)) != NULL; i++) {
        mu_auto_free char *word = plug_format(" %s ", f->name);
        if (strstr(own_names, word) != NULL) {
            return mu_fail(err, MU_E_EXISTS,
                           "a plugin offers the field '%s', which Muster has already; "
                           "switch that plugin off",
                           f->name);
        }
    }
    return 0;
}

void mst_reply_json(struct mst *m, struct mu_http_exchange *x, json_t *object)
{
    struct mst_object o;
    const char *key;
    json_t *value;
    mst_object_begin(&o);
    json_object_foreach (object, key, value) {
        mu_auto_free char *text =
            json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        mu_jw_key(&o.w, key);
        mu_jw_raw(&o.w, text, strlen(text));
    }
    mst_object_reply(&o, m, x);
}

void mst_on_schema(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    (void)req;
    struct mst *m = arg;
    if (mst_lead(m, x, mst_on_schema)) {
        json_auto_t *schema = mst_schema_create(m->host);
        mst_reply_json(m, x, schema);
    }
}

void mst_write_fields(struct mu_jw *w,
                      const struct mu_host *host,
                      const struct mu_app *app)
{
    if (app->field_count == 0) {
        return;
    }
    plug_kv_array(w, "fields");
    for (size_t i = 0; i < app->field_count; i++) {
        void *owner = NULL;
        const struct mu_field *f = plug_field_named(host, app->fields[i].name, &owner);
        MU_AUTO_BUF(text, 4096);
        if (f != NULL && f->describe != NULL) {
            f->describe(owner, app, &text);
        }
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", app->fields[i].name);
        mu_jw_kv_bool(w, "has_plugin", f != NULL);
        mu_jw_kv_bool(w, "owns_instances", &app->fields[i] == plug_instances_owner(app));
        plug_kv_optional(w, "text", text.len > 0 ? mu_buf_str(&text) : NULL);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mst_write_field_warnings(struct mu_jw *w,
                              const struct mu_host *host,
                              const struct mu_app *app)
{
    for (size_t i = 0; i < app->field_count; i++) {
        void *unused;
        if (plug_field_named(host, app->fields[i].name, &unused) == NULL) {
            mu_auto_free char *text =
                plug_format("'%s' " PLUG_FIELD_OWNERLESS, app->fields[i].name);
            mu_jw_string(w, text);
        }
    }
}

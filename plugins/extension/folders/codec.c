/* See codec.h. */
#include "codec.h"

/* Format 1 has the same fields for the versions and the wishes (migration.h). */
enum { STATE_FORMAT = 2 };

json_t *fld_labels_encode(const struct mu_pairs *labels)
{
    json_t *json = json_object();
    for (size_t i = 0; i < labels->count; i++) {
        json_object_set_new(json, labels->v[i].key, plug_string(labels->v[i].value));
    }
    return json;
}

static void decode_labels(json_t *json, struct mu_pairs *out)
{
    const char *key;
    const json_t *value;
    json_object_foreach (json, key, value) {
        if (json_is_string(value)) {
            mu_pairs_add(out, key, json_string_value(value));
        }
    }
}

json_t *fld_wishes_encode(const struct fld_wishes *all)
{
    json_t *json = json_array();
    for (size_t i = 0; i < all->count; i++) {
        const struct fld_wish *w = &all->v[i];
        json_array_append_new(json,
                              json_pack("{s:s, s:s, s:s, s:I, s:I, s:b}", "app", w->app,
                                        "label", w->label, "hash", w->hash, "version",
                                        (json_int_t)w->version_ms, "since",
                                        (json_int_t)w->since_ms, "job", w->is_of_job));
    }
    return json;
}

void fld_wishes_decode(const json_t *json, struct fld_wishes *out)
{
    size_t i;
    const json_t *one;
    json_array_foreach (json, i, one) {
        const struct fld_wish w = {.app = mu_xstrdup(plug_text(one, "app")),
                                   .label = mu_xstrdup(plug_text(one, "label")),
                                   .hash = mu_xstrdup(plug_text(one, "hash")),
                                   .version_ms = plug_number(one, "version"),
                                   .since_ms = plug_number(one, "since"),
                                   .is_of_job =
                                       json_is_true(json_object_get(one, "job"))};
        MU_VEC_PUSH(out, w);
    }
}

json_t *fld_texts_encode(const struct mu_strings *texts)
{
    json_t *json = json_array();
    for (size_t i = 0; i < texts->count; i++) {
        json_array_append_new(json, plug_string(texts->v[i]));
    }
    return json;
}

static void decode_texts(const json_t *json, struct mu_strings *out)
{
    size_t i;
    const json_t *one;
    json_array_foreach (json, i, one) {
        if (json_is_string(one)) {
            mu_strings_add(out, json_string_value(one));
        }
    }
}

char *fld_about_encode(const struct mu_pairs *labels)
{
    json_auto_t *json =
        json_pack("{s:o, s:b}", "labels", fld_labels_encode(labels), "inferred", true);
    return json_dumps(json, JSON_COMPACT);
}

void fld_about_decode(const char *text, struct fld_about *out)
{
    json_auto_t *json = json_loads(text, 0, NULL);
    decode_labels(json_object_get(json, "labels"), &out->labels);
    decode_texts(json_object_get(json, "listed"), &out->listed);
    out->is_direct = json_is_true(json_object_get(json, "direct"));
    out->is_inferred = json_is_true(json_object_get(json, "inferred"));
    out->is_read_only = json_is_true(json_object_get(json, "readOnly"));
}

void fld_about_release(struct fld_about *about)
{
    mu_pairs_release(&about->labels);
    mu_strings_release(&about->listed);
}

static json_t *encode_version(const struct fld_version *version)
{
    return json_pack("{s:I, s:o, s:b, s:b, s:o}", "number", (json_int_t)version->number,
                     "labels", fld_labels_encode(&version->labels), "fresh",
                     version->is_fresh, "fills", version->fills, "overwritten",
                     fld_texts_encode(&version->overwritten));
}

void fld_version_decode(const json_t *json, struct fld_version *out)
{
    out->number = plug_number(json, "number");
    decode_labels(json_object_get(json, "labels"), &out->labels);
    out->is_fresh = json_is_true(json_object_get(json, "fresh"));
    out->fills = json_is_true(json_object_get(json, "fills"));
    decode_texts(json_object_get(json, "overwritten"), &out->overwritten);
}

char *fld_state_encode(const struct fld_state *s)
{
    json_t *kept = json_array();
    for (size_t i = 0; i < s->kept.count; i++) {
        json_array_append_new(kept, encode_version(&s->kept.v[i]));
    }
    json_auto_t *json = json_pack("{s:i, s:o}", "format", STATE_FORMAT, "kept", kept);
    json_object_set_new(json, "directory", plug_string(s->directory));
    json_object_set_new(json, "number", json_integer(s->number));
    json_object_set_new(json, "current", fld_labels_encode(&s->current));
    json_object_set_new(json, "manifest", json_string(s->manifest));
    json_object_set_new(json, "is_merging", json_boolean(s->is_merging));
    json_object_set_new(json, "last_number", json_integer(s->last_number));
    json_object_set_new(json, "upload", json_integer(s->upload));
    json_object_set_new(json, "added_bytes", json_integer(s->added_bytes));
    json_object_set_new(json, "missed", json_integer(s->missed_ms));
    json_object_set_new(json, "wishes", fld_wishes_encode(&s->wishes));
    json_object_set_new(json, "left_count", json_integer(s->left_count));
    json_object_set_new(json, "left", fld_texts_encode(&s->left));
    json_object_set_new(json, "has_news", json_boolean(s->has_news));
    return json_dumps(json, JSON_COMPACT);
}

void fld_state_decode(const char *text, struct fld_state *out)
{
    size_t i;
    const json_t *one;
    json_auto_t *json = json_loads(text, 0, NULL);
    if (plug_number(json, "format") < 1 || plug_number(json, "format") > STATE_FORMAT) {
        return;
    }
    json_array_foreach (json_object_get(json, "kept"), i, one) {
        struct fld_version version = {0};
        fld_version_decode(one, &version);
        MU_VEC_PUSH(&out->kept, version);
    }
    out->directory = mu_xstrdup(plug_text(json, "directory"));
    out->number = plug_number(json, "number");
    decode_labels(json_object_get(json, "current"), &out->current);
    vf_set_hash(out->manifest, plug_text(json, "manifest"));
    out->is_merging = json_is_true(json_object_get(json, "is_merging"));
    out->last_number = plug_number(json, "last_number");
    out->upload = plug_number(json, "upload");
    out->added_bytes = plug_number(json, "added_bytes");
    out->missed_ms = plug_number(json, "missed");
    fld_wishes_decode(json_object_get(json, "wishes"), &out->wishes);
    out->left_count = plug_number(json, "left_count");
    decode_texts(json_object_get(json, "left"), &out->left);
    out->has_news = json_is_true(json_object_get(json, "has_news"));
}

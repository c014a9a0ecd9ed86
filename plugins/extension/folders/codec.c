/* See codec.h. */
#include "codec.h"

enum { STATE_FORMAT = 1 };

json_t *fld_labels_encode(const struct mu_pairs *labels)
{
    json_t *json = json_object();
    for (size_t i = 0; i < labels->count; i++) {
        json_object_set_new(json, labels->v[i].key, plug_string(labels->v[i].value));
    }
    return json;
}

void fld_labels_decode(json_t *json, struct mu_pairs *out)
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
        json_array_append_new(json, json_pack("{s:s, s:s, s:s, s:I, s:I, s:b}", "app",
                                              w->app, "label", w->label, "hash", w->hash,
                                              "version", (json_int_t)w->version_ms,
                                              "since", (json_int_t)w->since_ms,
                                              "overtaken", w->is_overtaken));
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
                                   .is_overtaken =
                                       json_is_true(json_object_get(one, "overtaken"))};
        MU_VEC_PUSH(out, w);
    }
}

static json_t *encode_stage(const struct fld_stage *stage)
{
    return json_pack("{s:I, s:s*, s:o, s:o, s:o, s:b}", "stage",
                     (json_int_t)stage->number, "base", stage->base, "labels",
                     fld_labels_encode(&stage->labels), "before",
                     fld_labels_encode(&stage->before), "awaited",
                     fld_wishes_encode(&stage->awaited), "has_begun", stage->has_begun);
}

void fld_stage_decode(const json_t *json, struct fld_stage *out)
{
    out->number = plug_number(json, "stage");
    out->base = mu_xstrdup(plug_text(json, "base"));
    fld_labels_decode(json_object_get(json, "labels"), &out->labels);
    fld_labels_decode(json_object_get(json, "before"), &out->before);
    fld_wishes_decode(json_object_get(json, "awaited"), &out->awaited);
    out->has_begun = json_is_true(json_object_get(json, "has_begun"));
}

json_t *fld_texts_encode(const struct mu_strings *texts)
{
    json_t *json = json_array();
    for (size_t i = 0; i < texts->count; i++) {
        json_array_append_new(json, plug_string(texts->v[i]));
    }
    return json;
}

char *fld_state_encode(const struct fld_state *s)
{
    json_t *kept = json_array();
    for (size_t i = 0; i < s->kept.count; i++) {
        json_array_append_new(kept, json_pack("{s:I, s:o}", "number",
                                              (json_int_t)s->kept.v[i].number, "labels",
                                              fld_labels_encode(&s->kept.v[i].labels)));
    }
    json_auto_t *json = json_pack("{s:i, s:o}", "format", STATE_FORMAT, "kept", kept);
    json_object_set_new(json, "directory", plug_string(s->directory));
    json_object_set_new(json, "current", fld_labels_encode(&s->current));
    json_object_set_new(json, "digest", json_integer(s->digest));
    json_object_set_new(json, "digest_before", json_integer(s->digest_before));
    json_object_set_new(json, "last_number", json_integer(s->last_number));
    json_object_set_new(json, "wishes", fld_wishes_encode(&s->wishes));
    json_object_set_new(json, "left_count", json_integer(s->left_count));
    json_object_set_new(json, "left", fld_texts_encode(&s->left));
    json_object_set_new(json, "has_news", json_boolean(s->has_news));
    if (s->stage.number != 0) {
        json_object_set_new(json, "staged", encode_stage(&s->stage));
    }
    return json_dumps(json, JSON_COMPACT);
}

void fld_state_decode(const char *text, struct fld_state *out)
{
    size_t i;
    const json_t *one;
    json_auto_t *json = json_loads(text, 0, NULL);
    if (plug_number(json, "format") != STATE_FORMAT) {
        return;
    }
    json_array_foreach (json_object_get(json, "kept"), i, one) {
        struct fld_version version = {.number = plug_number(one, "number")};
        fld_labels_decode(json_object_get(one, "labels"), &version.labels);
        MU_VEC_PUSH(&out->kept, version);
    }
    out->directory = mu_xstrdup(plug_text(json, "directory"));
    fld_labels_decode(json_object_get(json, "current"), &out->current);
    out->digest = plug_number(json, "digest");
    out->digest_before = plug_number(json, "digest_before");
    out->last_number = plug_number(json, "last_number");
    fld_wishes_decode(json_object_get(json, "wishes"), &out->wishes);
    out->left_count = plug_number(json, "left_count");
    json_array_foreach (json_object_get(json, "left"), i, one) {
        if (json_is_string(one)) {
            mu_strings_add(&out->left, json_string_value(one));
        }
    }
    fld_stage_decode(json_object_get(json, "staged"), &out->stage);
    out->has_news = json_is_true(json_object_get(json, "has_news"));
}

/* See codec.h. */
#include "codec.h"

#include <string.h>

#include <jansson.h>

#include <muster/text.h>

#include "kit/json_members.h"

void sec_encode(struct mu_buf *out, const struct sec_message *m)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    plug_kv_nonempty(&w, "agent", m->agent);
    plug_kv_nonempty(&w, "task", m->task);
    plug_kv_nonempty(&w, "nonce", m->nonce);
    plug_kv_nonempty(&w, "ticket", m->ticket);
    plug_kv_nonempty(&w, "key", m->key);
    plug_kv_nonempty(&w, "sealed", m->sealed);
    if (m->versions.count > 0) {
        plug_kv_object(&w, "versions");
        for (size_t i = 0; i < m->versions.count; i++) {
            mu_jw_kv_string(&w, m->versions.v[i].key, m->versions.v[i].value);
        }
        mu_jw_object_end(&w);
    }
    mu_jw_object_end(&w);
}

static const char *text_member(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text != NULL ? text : "";
}

static bool decode_pairs(json_t *o, struct mu_pairs *out)
{
    const char *key;
    json_t *value;
    json_object_foreach (o, key, value) {
        if (!json_is_string(value)) {
            return false;
        }
        mu_pairs_add(out, key, json_string_value(value));
    }
    return true;
}

bool sec_decode(const char *text, size_t len, struct sec_message *out)
{
    json_t *o =
        mu_json_check_size(text, len, NULL) == 0 ? json_loadb(text, len, 0, NULL) : NULL;
    *out = (struct sec_message){.agent = text_member(o, "agent"),
                                .task = text_member(o, "task"),
                                .nonce = text_member(o, "nonce"),
                                .ticket = text_member(o, "ticket"),
                                .message = text_member(o, "message"),
                                .key = text_member(o, "key"),
                                .sealed = text_member(o, "sealed"),
                                .tree = o};
    const json_t *keys = json_object_get(o, "keys");
    for (size_t i = 0; json_is_string(json_array_get(keys, i)); i++) {
        mu_strings_add(&out->keys, json_string_value(json_array_get(keys, i)));
    }
    return json_is_object(o) &&
           decode_pairs(json_object_get(o, "versions"), &out->versions) &&
           decode_pairs(json_object_get(o, "values"), &out->values);
}

void sec_message_release(struct sec_message *m)
{
    for (size_t i = 0; i < m->values.count; i++) {
        explicit_bzero(m->values.v[i].value, strlen(m->values.v[i].value));
    }
    mu_pairs_release(&m->versions);
    mu_pairs_release(&m->values);
    mu_strings_release(&m->keys);
    json_decref(m->tree);
}

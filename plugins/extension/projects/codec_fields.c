/* See codec_fields.h. */
#include "codec_fields.h"

void prj_put_text(json_t *o, struct plug_text_key field, const char *text)
{
    plug_set(o, field, text != NULL ? plug_string(text) : NULL);
}

void prj_put_number(json_t *o, struct plug_number_key field, int64_t number)
{
    plug_set(o, field, number != 0 ? json_integer(number) : NULL);
}

void prj_put_flag(json_t *o, struct plug_flag_key field, bool is_set)
{
    plug_set(o, field, is_set ? json_true() : NULL);
}

char *prj_take_text(const json_t *o, struct plug_text_key field)
{
    return mu_xstrdup(json_string_value(plug_get(o, field)));
}

unsigned
prj_take_word(const json_t *o, struct plug_text_key field, const char *const *names)
{
    for (unsigned i = 0; names[i] != NULL; i++) {
        if (plug_has_text(o, field, names[i])) {
            return i;
        }
    }
    return 0;
}

json_t *prj_map_encode(const struct mu_pairs *pairs)
{
    json_t *o = pairs->count > 0 ? json_object() : NULL;
    for (size_t i = 0; i < pairs->count; i++) {
        json_object_set_new(o, pairs->v[i].key, json_string(pairs->v[i].value));
    }
    return o;
}

void prj_map_decode(json_t *o, struct mu_pairs *out)
{
    const char *key;
    const json_t *value;
    json_object_foreach (o, key, value) {
        if (json_is_string(value)) {
            mu_pairs_add(out, key, json_string_value(value));
        }
    }
}

json_t *prj_list_encode(const struct mu_strings *texts)
{
    json_t *list = json_array();
    for (size_t i = 0; i < texts->count; i++) {
        json_array_append_new(list, plug_string(texts->v[i]));
    }
    return list;
}

void prj_list_decode(const json_t *list, struct mu_strings *out)
{
    size_t i;
    const json_t *text;
    json_array_foreach (list, i, text) {
        if (json_is_string(text)) {
            mu_strings_add(out, json_string_value(text));
        }
    }
}

json_t *prj_secret_changes_encode(const struct prj_secret_changes *all)
{
    json_t *list = all->count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct prj_secret_change *c = &all->v[i];
        json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "name", c->name,
                                              "before", c->before, "after", c->after));
    }
    return list;
}

void prj_secret_changes_decode(const json_t *list, struct prj_secret_changes *out)
{
    size_t i;
    const json_t *c;
    json_array_foreach (list, i, c) {
        prj_secret_changes_add(out, plug_text(c, "name"), plug_text(c, "before"),
                               plug_text(c, "after"));
    }
}

/* Compares the reader of lib/codec/json_tree.h with jansson. Both must refuse a text, or
 * both must read the same values from it. */
#ifndef TEST_JSON_READERS_H
#define TEST_JSON_READERS_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#include "codec/json_tree.h"

static inline bool json_values_agree(const struct mu_jv *v, const json_t *j);

static inline bool json_members_agree(const struct mu_jv *o, const json_t *j)
{
    size_t count = 0;
    mu_jv_foreach_member(name, o)
    {
        const json_t *other = json_object_getn(j, name->u.text, name->count);
        if (mu_jv_get(o, name->u.text) != name + 1 ||
            !json_values_agree(name + 1, other)) {
            return false;
        }
        count++;
    }
    return count == o->count && count == json_object_size(j);
}

static inline bool json_items_agree(const struct mu_jv *list, const json_t *j)
{
    size_t count = 0;
    mu_jv_foreach(item, list)
    {
        if (!json_values_agree(item, json_array_get(j, count))) {
            return false;
        }
        count++;
    }
    return count == mu_jv_count(list) && count == json_array_size(j);
}

static inline bool json_values_agree(const struct mu_jv *v, const json_t *j)
{
    static const json_type types[] = {
        [MU_JV_NULL] = JSON_NULL,  [MU_JV_FALSE] = JSON_FALSE,
        [MU_JV_TRUE] = JSON_TRUE,  [MU_JV_INT] = JSON_INTEGER,
        [MU_JV_REAL] = JSON_REAL,  [MU_JV_TEXT] = JSON_STRING,
        [MU_JV_LIST] = JSON_ARRAY, [MU_JV_OBJECT] = JSON_OBJECT,
    };
    if (j == NULL || json_typeof(j) != types[v->type]) {
        return false;
    }
    switch ((enum mu_jv_type)v->type) {
    case MU_JV_INT:
        return v->u.integer == json_integer_value(j);
    case MU_JV_REAL:
        return memcmp(&v->u.real, &(double){json_real_value(j)}, sizeof(double)) == 0;
    case MU_JV_TEXT:
        return v->count == json_string_length(j) &&
               memcmp(v->u.text, json_string_value(j), v->count + 1) == 0;
    case MU_JV_LIST:
        return json_items_agree(v, j);
    case MU_JV_OBJECT:
        return json_members_agree(v, j);
    case MU_JV_NULL:
    case MU_JV_FALSE:
    case MU_JV_TRUE:
        break;
    }
    return true;
}

static inline bool json_readers_agree(const void *text, size_t len)
{
    json_t *j = json_loadb(text, len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    struct mu_jv *v = mu_jv_parse(text, len);
    /* A '\0' is not valid anywhere in JSON, but jansson accepts it after a number. */
    if (memchr(text, '\0', len) != NULL) {
        json_decref(j);
        j = NULL;
    }
    bool agree =
        v == NULL || j == NULL ? (v == NULL) == (j == NULL) : json_values_agree(v, j);
    mu_jv_free(v);
    json_decref(j);
    return agree;
}

#endif

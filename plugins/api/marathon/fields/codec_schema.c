/* See codec_schema.h. */
#include "fields/codec_schema.h"

#include <string.h>

#include <muster/buf.h>

#include "kit/alloc.h"

/* Values are compared and shown by recursion, inside of larger documents. */
enum { FIELD_DEPTH_MAX = 16 };
#define EXACT_MAX 9e15

/* Return a new reference, in which 2.0 is 2. */
static json_t *without_fraction(json_t *v)
{
    double n = json_real_value(v);
    bool is_whole =
        json_is_real(v) && n > -EXACT_MAX && n < EXACT_MAX && n == (double)(json_int_t)n;
    return is_whole ? json_integer((json_int_t)n) : json_incref(v);
}

/* Return the number or the boolean that a text spells, or NULL. */
static json_t *spelt_by(const json_t *v)
{
    json_auto_t *meant = json_is_string(v)
                             ? json_loads(json_string_value(v), JSON_DECODE_ANY, NULL)
                             : NULL;
    return json_is_number(meant) || json_is_boolean(meant) ? without_fraction(meant)
                                                           : NULL;
}

static const struct {
    const char *name, *words;
    unsigned kinds;
} schema_types[] = {
    {"object", "a map of names and values", 1u << JSON_OBJECT},
    {"array", "a list", 1u << JSON_ARRAY},
    {"string", "a text", 1u << JSON_STRING},
    {"integer", "a whole number", 1u << JSON_INTEGER},
    {"number", "a number", 1u << JSON_INTEGER | 1u << JSON_REAL},
    {"boolean", "true or false", 1u << JSON_TRUE | 1u << JSON_FALSE},
    {"null", "null", 1u << JSON_NULL},
};

static bool is_among(const json_t *list, const json_t *v)
{
    bool is = false;
    for (size_t i = 0; !is && i < json_array_size(list); i++) {
        is = json_equal(json_array_get(list, i), v);
    }
    return is;
}

static json_t *with_type(const struct mrt_at *at, const json_t *type, json_t *given)
{
    unsigned kinds = type == NULL ? ~0u : 0;
    MU_AUTO_BUF(words, 256);
    for (size_t i = 0; type != NULL && i < PLUG_COUNT_OF(schema_types); i++) {
        json_auto_t *name = json_string(schema_types[i].name);
        if (json_equal(type, name) || is_among(type, name)) {
            (void)mu_buf_printf(&words, "%s%s", kinds != 0 ? " or " : "",
                                schema_types[i].words);
            kinds |= schema_types[i].kinds;
        }
    }
    json_auto_t *plain = without_fraction(given);
    if (plain != NULL && (kinds & 1u << json_typeof(plain)) != 0) {
        return json_incref(plain);
    }
    json_auto_t *meant = spelt_by(given);
    if (meant != NULL && (kinds & 1u << json_typeof(meant)) != 0) {
        return json_incref(meant);
    }
    mrt_problem_add(at->problems, MRT_MODEL, at->path, "must be %s", mu_buf_str(&words));
    return NULL;
}

static bool
is_allowed_value(const struct mrt_at *at, const json_t *schema, const json_t *v)
{
    const json_t *choices = json_object_get(schema, "enum");
    const json_t *min = json_object_get(schema, "minimum");
    const json_t *max = json_object_get(schema, "maximum");
    double n = json_number_value(v);
    if (json_is_array(choices) && !is_among(choices, v)) {
        mu_auto_free char *text = json_dumps(choices, 0);
        mrt_problem_add(at->problems, MRT_MODEL, at->path, "must be one of %s", text);
    } else if (json_is_number(v) && min != NULL && n < json_number_value(min)) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path, "must be at least %.15g",
                        json_number_value(min));
    } else if (json_is_number(v) && max != NULL && n > json_number_value(max)) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path, "must be at most %.15g",
                        json_number_value(max));
    } else {
        return true;
    }
    return false;
}

static bool
has_allowed_size(const struct mrt_at *at, const json_t *schema, const json_t *v)
{
    const char *text = json_string_value(v);
    if (text == NULL && !json_is_array(v)) {
        return true;
    }
    const json_t *min = json_object_get(schema, text != NULL ? "minLength" : "minItems");
    const json_t *max = json_object_get(schema, text != NULL ? "maxLength" : "maxItems");
    json_int_t size = (json_int_t)json_array_size(v);
    for (size_t i = 0; text != NULL && i < json_string_length(v); i++) {
        size += ((unsigned char)text[i] & 0xc0u) != 0x80u; /* begins a character */
    }
    bool is_short = size < json_integer_value(min);
    if (!is_short && (max == NULL || size <= json_integer_value(max))) {
        return true;
    }
    mrt_problem_add(at->problems, MRT_MODEL, at->path, "must have a length of at %s %lld",
                    is_short ? "least" : "most",
                    (long long)json_integer_value(is_short ? min : max));
    return false;
}

static void refuse_stranger(const struct mrt_at *at, json_t *properties)
{
    MU_AUTO_BUF(names, 512);
    const char *name;
    json_t *unused;
    json_object_foreach (properties, name, unused) {
        (void)mu_buf_printf(&names, "%s'%s'", names.len > 0 ? ", " : " There are ", name);
    }
    mrt_problem_add(at->problems, MRT_MODEL, at->path, "is not a known field.%s%s",
                    mu_buf_str(&names), names.len > 0 ? "." : "");
}

static bool has_required(const struct mrt_at *at, const json_t *schema, const json_t *o)
{
    bool has = true;
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(schema, "required"), i, name) {
        if (json_is_string(name) && json_object_get(o, json_string_value(name)) == NULL) {
            mrt_refuse(at, json_string_value(name), "is missing");
            has = false;
        }
    }
    return has;
}

static json_t *read_by_schema(const struct mrt_at *at,
                              const json_t *schema,
                              json_t *given,
                              unsigned depth);

/* NOLINTNEXTLINE(misc-no-recursion): FIELD_DEPTH_MAX */
static json_t *read_properties(const struct mrt_at *at,
                               const json_t *schema,
                               json_t *given,
                               unsigned depth)
{
    json_auto_t *result = json_object();
    json_t *properties = json_object_get(schema, "properties"), *value;
    const char *key;
    bool is_valid = true;
    json_object_foreach (given, key, value) {
        char path[MRT_PATH_MAX];
        mrt_path(at, key, path);
        const struct mrt_at in = {at->problems, path};
        const json_t *inner = json_object_get(properties, key);
        inner = inner != NULL ? inner : json_object_get(schema, "additionalProperties");
        if (json_is_false(inner)) {
            refuse_stranger(&in, properties);
            is_valid = false;
        } else if (!json_is_null(value)) {
            json_t *member = read_by_schema(&in, inner, value, depth + 1);
            is_valid = json_object_set_new(result, key, member) == 0 && is_valid;
        }
    }
    return is_valid && has_required(at, schema, result) ? json_incref(result) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): FIELD_DEPTH_MAX */
static json_t *read_by_schema(const struct mrt_at *at,
                              const json_t *schema,
                              json_t *given,
                              unsigned depth)
{
    if (depth > FIELD_DEPTH_MAX) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "is nested more than %d levels deep", (int)FIELD_DEPTH_MAX);
        return NULL;
    }
    json_auto_t *v = with_type(at, json_object_get(schema, "type"), given);
    if (v == NULL || !is_allowed_value(at, schema, v) ||
        !has_allowed_size(at, schema, v)) {
        return NULL;
    }
    if (json_is_object(v)) {
        return read_properties(at, schema, v, depth);
    }
    if (!json_is_array(v)) {
        return json_incref(v);
    }
    json_auto_t *list = json_array();
    for (size_t i = 0; i < json_array_size(v); i++) {
        mu_auto_free char *path = plug_format("%s(%zu)", at->path, i);
        json_t *item = read_by_schema(&(struct mrt_at){at->problems, path},
                                      json_object_get(schema, "items"),
                                      json_array_get(v, i), depth + 1);
        if (json_array_append_new(list, item) < 0) {
            return NULL;
        }
    }
    return json_incref(list);
}

json_t *mrt_schema_read(const struct mrt_at *at, const json_t *schema, json_t *given)
{
    return read_by_schema(at, schema, given, 0);
}

/* NOLINTNEXTLINE(misc-no-recursion): a stored value has at most FIELD_DEPTH_MAX levels */
bool mrt_schema_gives(json_t *given, const json_t *stored)
{
    json_t *inner;
    size_t count = 0;
    bool does = true;
    if (json_is_object(given) && json_is_object(stored)) {
        const char *key;
        json_object_foreach (given, key, inner) {
            if (!json_is_null(inner)) {
                does = does && mrt_schema_gives(inner, json_object_get(stored, key));
                count++;
            }
        }
        return does && count == json_object_size(stored);
    }
    if (json_is_array(given) && json_is_array(stored)) {
        json_array_foreach (given, count, inner) {
            does = does && mrt_schema_gives(inner, json_array_get(stored, count));
        }
        return does && count == json_array_size(stored);
    }
    json_auto_t *plain = without_fraction(given), *meant = spelt_by(given);
    return json_equal(plain, stored) || json_equal(meant, stored);
}

/* ---- the schema itself ---- */

static bool is_known_keyword(const char *name, const json_t *value)
{
    static const struct {
        const char *name;
        unsigned kinds;
    } keywords[] = {
        {"type", 1u << JSON_STRING | 1u << JSON_ARRAY},
        {"enum", 1u << JSON_ARRAY},
        {"minimum", 1u << JSON_INTEGER | 1u << JSON_REAL},
        {"maximum", 1u << JSON_INTEGER | 1u << JSON_REAL},
        {"minLength", 1u << JSON_INTEGER},
        {"maxLength", 1u << JSON_INTEGER},
        {"minItems", 1u << JSON_INTEGER},
        {"maxItems", 1u << JSON_INTEGER},
        {"properties", 1u << JSON_OBJECT},
        {"required", 1u << JSON_ARRAY},
        {"additionalProperties", 1u << JSON_OBJECT | 1u << JSON_TRUE | 1u << JSON_FALSE},
        {"items", 1u << JSON_OBJECT},
        /* These demand nothing of a value. */
        {"title", ~0u},
        {"description", ~0u},
        {"default", ~0u},
        {"examples", ~0u},
        {"deprecated", ~0u},
        {"$comment", ~0u},
        {"$schema", ~0u},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(keywords); i++) {
        if (strcmp(keywords[i].name, name) == 0) {
            return (keywords[i].kinds & 1u << json_typeof(value)) != 0;
        }
    }
    return strncmp(name, "x-", 2) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth */
const char *mrt_schema_unenforced(json_t *schema)
{
    const char *key, *found = NULL;
    json_t *value;
    json_object_foreach (schema, key, value) {
        if (!is_known_keyword(key, value)) {
            return key;
        }
        if (found == NULL &&
            (strcmp(key, "items") == 0 || strcmp(key, "additionalProperties") == 0)) {
            found = mrt_schema_unenforced(value);
        }
    }
    json_t *properties = json_object_get(schema, "properties");
    json_object_foreach (properties, key, value) {
        if (!json_is_object(value) && !json_is_boolean(value)) {
            return key;
        }
        found = found != NULL ? found : mrt_schema_unenforced(value);
    }
    return found;
}

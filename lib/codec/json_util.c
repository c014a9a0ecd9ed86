/* See json_util.h. */
#include "codec/json_util.h"

#include <errno.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/reservation.h"

/* Error texts for users. jansson's own texts are meant for programmers, for example
 * "\u0000 is not allowed without JSON_ALLOW_NUL". */
static const struct {
    enum json_error_code code;
    const char *text;
} words[] = {
    {json_error_stack_overflow, "brackets are nested too deeply"},
    {json_error_invalid_utf8, "a character is not UTF-8"},
    {json_error_premature_end_of_input,
     "the text ends too early: a bracket or a quotation mark is missing"},
    {json_error_end_of_input_expected, "the JSON has ended, but more follows"},
    {json_error_null_character, "a string cannot contain the character \\u0000"},
    {json_error_null_byte_in_key, "a string cannot contain the character \\u0000"},
    {json_error_duplicate_key, "a name is given twice"},
    {json_error_numeric_overflow, "a number is too large"},
};

static const char *words_of(const json_error_t *where)
{
    for (size_t i = 0; i < MU_COUNT_OF(words); i++) {
        if (words[i].code == json_error_code(where)) {
            return words[i].text;
        }
    }
    /* All other errors of jansson are about the syntax. */
    return "a comma, a colon, a bracket or a quotation mark is missing or wrong";
}

int mu_jr_explain(const json_error_t *where, struct mu_error *err)
{
    return mu_fail(err, MU_E_INVALID, "JSON at line %d column %d: %s", where->line,
                   where->column, words_of(where));
}

enum { EXPLAINED_MAX = 1024 * 1024 };

/* mu_jv_parse() has refused this text, but does not report why. So parse the text again
 * with jansson, to get the reason and the position. */
static int explain(const void *data, size_t len, struct mu_error *err)
{
    /* jansson builds a tree of the text before the error, and its trees are large. */
    if (len > EXPLAINED_MAX) {
        return mu_fail(err, MU_E_INVALID, "this is not valid JSON");
    }
    json_error_t where;
    json_t *root = json_loadb(data, len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &where);
    if (root == NULL) {
        return mu_jr_explain(&where, err);
    }
    json_decref(root);
    return mu_fail(err, MU_E_INVALID, "this is not valid JSON");
}

struct mu_jv *mu_jr_load(struct mu_jr *r, const void *data, size_t len, size_t max)
{
    /* Check the size before the tree is allocated. */
    if (len > max) {
        r->status = mu_fail(r->err, -E2BIG,
                            "document of %zu bytes: at most %zu are accepted", len, max);
        return NULL;
    }
    /* mu_jv_parse() refuses two members with the same name, because only one of them
     * could be used. It accepts \u0000 in a string. mu_jr_string() refuses such a string
     * later, with an error that names the member. */
    struct mu_jv *root = mu_jv_parse(data, len);
    if (root == NULL) {
        r->status = explain(data, len, r->err);
    } else if (!mu_jv_is(root, MU_JV_OBJECT)) {
        mu_jv_free(root);
        root = NULL;
        r->status = mu_fail(r->err, MU_E_INVALID, "a JSON object was expected");
    }
    return root;
}

void mu_jr_fail(struct mu_jr *r, const char *member, const char *what)
{
    /* Keep the first error. Later errors are often its consequences. For example, an id
     * that is too long would also be reported as missing. */
    if (r->status == 0) {
        r->status = mu_fail(r->err, MU_E_INVALID, "member '%s': %s", member, what);
    }
}

static const struct mu_jv *member(const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = mu_jv_get(o, key);
    return mu_jv_is(v, MU_JV_NULL) ? NULL : v;
}

const char *mu_jr_string(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = member(o, key);
    if (v == NULL) {
        return NULL;
    }
    /* Refuse a string that contains \u0000, because a C string would end there. */
    if (!mu_jv_is(v, MU_JV_TEXT) || strlen(v->u.text) != v->count) {
        mu_jr_fail(r, key, "a string was expected");
        return NULL;
    }
    return mu_jv_text(v);
}

char *mu_jr_strdup(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const char *s = mu_jr_string(r, o, key);
    return s == NULL ? NULL : mu_xstrdup(s);
}

int64_t mu_jr_int(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = member(o, key);
    if (v == NULL) {
        return 0;
    }
    /* 1.0 is not an integer. Our encoders never write it. */
    if (!mu_jv_is(v, MU_JV_INT)) {
        mu_jr_fail(r, key, "an integer was expected");
        return 0;
    }
    return mu_jv_int(v);
}

uint64_t mu_jr_uint(struct mu_jr *r, const struct mu_jv *o, const char *key, uint64_t max)
{
    /* The tree stores integers as int64_t. So the greatest possible value is INT64_MAX,
     * and callers pass INT64_MAX as max if they have no other limit. */
    int64_t v = mu_jr_int(r, o, key);
    if (v < 0 || (uint64_t)v > max) {
        mu_jr_fail(r, key, "a smaller non-negative integer was expected");
        return 0;
    }
    return (uint64_t)v;
}

bool mu_jr_bool(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = member(o, key);
    if (v != NULL && v->type != MU_JV_TRUE && v->type != MU_JV_FALSE) {
        mu_jr_fail(r, key, "true or false was expected");
    }
    return mu_jv_is(v, MU_JV_TRUE);
}

const struct mu_jv *mu_jr_array(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = member(o, key);
    if (v != NULL && !mu_jv_is(v, MU_JV_LIST)) {
        mu_jr_fail(r, key, "a list was expected");
        return NULL;
    }
    return v;
}

const struct mu_jv *mu_jr_objects(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *list = mu_jr_array(r, o, key);
    mu_jv_foreach(e, list)
    {
        if (!mu_jv_is(e, MU_JV_OBJECT)) {
            mu_jr_fail(r, key, "a list of objects was expected");
            return NULL;
        }
    }
    return list;
}

const struct mu_jv *mu_jr_object(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = member(o, key);
    if (v != NULL && !mu_jv_is(v, MU_JV_OBJECT)) {
        mu_jr_fail(r, key, "an object was expected");
        return NULL;
    }
    return v;
}

void mu_jr_text(
    struct mu_jr *r, const struct mu_jv *o, const char *key, char *out, size_t size)
{
    const char *s = mu_jr_string(r, o, key);
    size_t len = s == NULL ? 0 : strlen(s);
    /* Do not truncate the string. A truncated id could be the id of another task. */
    if (len >= size) {
        mu_jr_fail(r, key, "the text is too long");
        len = 0;
    }
    /* memcpy() must not get NULL, not even for 0 bytes (C11, section 7.24.1). */
    if (len > 0) {
        memcpy(out, s, len);
    }
    out[len] = '\0';
}

/* Decoders read an absent member as 0, false or NULL. So these values need not be
 * written. */
void mu_jw_opt_string(struct mu_jw *w, const char *key, const char *s)
{
    if (s != NULL && s[0] != '\0') {
        mu_jw_kv_string(w, key, s);
    }
}

/* Unlike mu_jw_opt_string(), this function writes "". So the reader can tell an empty
 * string from an absent member. */
void mu_jw_opt_text(struct mu_jw *w, const char *key, const char *s)
{
    if (s != NULL) {
        mu_jw_kv_string(w, key, s);
    }
}

void mu_jw_opt_uint(struct mu_jw *w, const char *key, uint64_t v)
{
    if (v != 0) {
        mu_jw_key(w, key);
        mu_jw_uint(w, v);
    }
}

void mu_jw_opt_int(struct mu_jw *w, const char *key, int64_t v)
{
    if (v != 0) {
        mu_jw_kv_int(w, key, v);
    }
}

void mu_jw_opt_true(struct mu_jw *w, const char *key, bool v)
{
    if (v) {
        mu_jw_kv_bool(w, key, true);
    }
}

/* Pairs are not a JSON object, because their order matters and keys may repeat, for
 * example in the parameters of a Docker container. */
void mu_pairs_encode(struct mu_jw *w, const struct mu_pairs *p)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < p->count; i++) {
        mu_jw_array_begin(w);
        mu_jw_string(w, p->v[i].key);
        mu_jw_string(w, p->v[i].value);
        mu_jw_array_end(w);
    }
    mu_jw_array_end(w);
}

static bool is_pair(struct mu_jr *r, const struct mu_jv *e, const char *key)
{
    /* mu_jv_at() returns NULL if e is not a list or is too short. */
    if (mu_jv_text(mu_jv_at(e, 0)) == NULL || mu_jv_text(mu_jv_at(e, 1)) == NULL) {
        mu_jr_fail(r, key, "a list of [key, value] strings was expected");
        return false;
    }
    return true;
}

void mu_pairs_decode(struct mu_jr *r,
                     const struct mu_jv *o,
                     const char *key,
                     struct mu_pairs *out)
{
    /* For an absent list, mu_jr_array() returns NULL, and the loop does nothing. */
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        if (!is_pair(r, e, key)) {
            return;
        }
        mu_pairs_add(out, e[1].u.text, e[2].u.text);
    }
}

size_t mu_pairs_packed_size(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    size_t size = 0;
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        if (!is_pair(r, e, key)) {
            break;
        }
        size += sizeof(struct mu_pair) + e[1].count + 1 + e[2].count + 1;
    }
    return size;
}

static char *pack_text(char **at, const struct mu_jv *v)
{
    char *copy = memcpy(*at, v->u.text, v->count + 1);
    *at += v->count + 1;
    return copy;
}

void mu_pairs_decode_packed(const struct mu_jv *o,
                            const char *key,
                            void *room,
                            struct mu_pairs *out)
{
    const struct mu_jv *list = member(o, key);
    size_t count = mu_jv_count(list);
    *out = (struct mu_pairs){.v = count > 0 ? room : NULL, .cap = count};
    char *texts = (char *)room + count * sizeof(struct mu_pair);
    mu_jv_foreach(e, list)
    {
        out->v[out->count].key = pack_text(&texts, &e[1]);
        out->v[out->count++].value = pack_text(&texts, &e[2]);
    }
}

void mu_strings_encode(struct mu_jw *w, const struct mu_strings *s)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < s->count; i++) {
        mu_jw_string(w, s->v[i]);
    }
    mu_jw_array_end(w);
}

void mu_strings_decode(struct mu_jr *r,
                       const struct mu_jv *o,
                       const char *key,
                       struct mu_strings *out)
{
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        if (!mu_jv_is(e, MU_JV_TEXT)) {
            mu_jr_fail(r, key, "a list of strings was expected");
            return;
        }
        mu_strings_add(out, mu_jv_text(e));
    }
}

/* The members are those of CommandInfo.URI in Mesos. */
void mu_uris_encode(struct mu_jw *w, const struct mu_uris *u)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < u->count; i++) {
        const struct mu_uri *x = &u->v[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "uri", x->uri);
        mu_jw_opt_text(w, "out", x->output_file);
        mu_jw_opt_true(w, "extract", x->extract);
        mu_jw_opt_true(w, "exec", x->executable);
        mu_jw_opt_true(w, "cache", x->cache);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mu_uris_decode(struct mu_jr *r,
                    const struct mu_jv *o,
                    const char *key,
                    struct mu_uris *out)
{
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        /* An element that is not an object has no `uri` either. */
        const char *uri = mu_jr_string(r, e, "uri");
        if (uri == NULL) {
            mu_jr_fail(r, key, "an entry has no uri");
            return;
        }
        struct mu_uri *x = mu_uris_add(out, uri);
        x->output_file = mu_jr_strdup(r, e, "out");
        x->extract = mu_jr_bool(r, e, "extract");
        x->executable = mu_jr_bool(r, e, "exec");
        x->cache = mu_jr_bool(r, e, "cache");
    }
}

void mu_volumes_encode(struct mu_jw *w, const struct mu_volumes *v)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < v->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "path", v->v[i].container_path);
        mu_jw_opt_text(w, "host", v->v[i].host_path);
        mu_jw_opt_true(w, "ro", v->v[i].read_only);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mu_volumes_decode(struct mu_jr *r,
                       const struct mu_jv *o,
                       const char *key,
                       struct mu_volumes *out)
{
    const struct mu_jv *list = mu_jr_array(r, o, key);
    size_t n = mu_jv_count(list);
    if (n == 0) {
        return;
    }
    /* mu_jr_load() has limited the size of the JSON text, which also limits this
     * allocation. */
    out->v = mu_xcalloc(n, sizeof(*out->v));
    out->cap = n;
    mu_jv_foreach(e, list)
    {
        const char *path = mu_jr_string(r, e, "path");
        if (path == NULL) {
            mu_jr_fail(r, key, "an entry has no path");
            return;
        }
        /* Count only complete entries, so that out can be released after an error. */
        out->v[out->count++] = (struct mu_volume){
            .container_path = mu_xstrdup(path),
            .host_path = mu_jr_strdup(r, e, "host"),
            .read_only = mu_jr_bool(r, e, "ro"),
        };
    }
}

/* As in Mesos, the value of a resource is a scalar, a list of ranges, or a set. */
static void resource_encode(struct mu_jw *w, const struct mu_resource *x)
{
    size_t role_len = reservation_role_len(x->role);
    mu_jw_array_begin(w);
    mu_jw_string(w, x->name);
    mu_jw_string_len(w, x->role, role_len);
    /* The type is not written, because the decoder can tell it from the JSON value. An
     * empty list would be ambiguous, but a list of resources has no empty entries. A
     * scalar is written as an integer in thousandths. This is exact, and Mesos also keeps
     * three decimals. */
    if (x->type == MU_VALUE_SCALAR) {
        mu_jw_int(w, x->scalar_milli);
    } else {
        mu_jw_array_begin(w);
        for (size_t i = 0; i < x->range_count; i++) {
            mu_jw_array_begin(w);
            mu_jw_uint(w, x->ranges[i].begin);
            mu_jw_uint(w, x->ranges[i].end);
            mu_jw_array_end(w);
        }
        for (size_t i = 0; i < x->item_count; i++) {
            mu_jw_string(w, x->items[i]);
        }
        mu_jw_array_end(w);
    }
    /* The fourth element holds the details of a reservation or disk (see
     * domain/reservation.h). Versions before 0.5 ignore this element. They treat the
     * resource as reserved for its role by the agent's flags, so they do not offer it to
     * other roles. */
    if (x->role[role_len] != '\0') {
        mu_jw_string(w, x->role + role_len + 1);
    }
    mu_jw_array_end(w);
}

void mu_resources_encode(struct mu_jw *w, const struct mu_resources *res)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < res->count; i++) {
        resource_encode(w, &res->v[i]);
    }
    mu_jw_array_end(w);
}

/* Add one part of a value: an item of a set, which is a string, or a range, which is a
 * list of two integers. */
static int resource_part_decode(const char *name,
                                const char *role,
                                const struct mu_jv *e,
                                struct mu_resources *out,
                                struct mu_error *err)
{
    if (mu_jv_is(e, MU_JV_TEXT)) {
        return mu_resources_add_item(out, name, role, mu_jv_text(e), err);
    }
    const struct mu_jv *b = mu_jv_at(e, 0);
    const struct mu_jv *end = mu_jv_at(e, 1);
    /* If e is not a list or is too short, b or end is NULL. NULL is not an integer. */
    if (!mu_jv_is(b, MU_JV_INT) || !mu_jv_is(end, MU_JV_INT) || mu_jv_int(b) < 0 ||
        mu_jv_int(end) < 0) {
        return mu_fail(err, MU_E_INVALID, "a range of two integers was expected");
    }
    return mu_resources_add_range(out, name, role, (uint64_t)mu_jv_int(b),
                                  (uint64_t)mu_jv_int(end), err);
}

static int
resource_decode(const struct mu_jv *e, struct mu_resources *out, struct mu_error *err)
{
    const char *name = mu_jv_text(mu_jv_at(e, 0));
    const char *role = mu_jv_text(mu_jv_at(e, 1));
    const struct mu_jv *v = mu_jv_at(e, 2);
    const char *details = mu_jv_text(mu_jv_at(e, 3));
    if (name == NULL || role == NULL) {
        return mu_fail(err, MU_E_INVALID, "a resource needs a name and a role");
    }
    mu_auto_free char *whole =
        details != NULL ? mu_xasprintf("%s %s", role, details) : NULL;
    role = whole != NULL ? whole : role;
    /* The functions that add to out also check the name, the role and the value. */
    if (mu_jv_is(v, MU_JV_INT)) {
        return mu_resources_add_scalar(out, name, role, mu_jv_int(v), err);
    }
    if (!mu_jv_is(v, MU_JV_LIST)) {
        return mu_fail(err, MU_E_INVALID, "resource '%s' has no value", name);
    }
    mu_jv_foreach(part, v)
    {
        int rc = resource_part_decode(name, role, part, out, err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

void mu_resources_decode(struct mu_jr *r,
                         const struct mu_jv *o,
                         const char *key,
                         struct mu_resources *out)
{
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        /* Use a separate error for the cause. mu_jr_fail() overwrites r->err, so its
         * argument must not point into r->err. */
        struct mu_error why;
        if (resource_decode(e, out, &why) < 0) {
            mu_jr_fail(r, key, why.text);
            return;
        }
    }
}

/* See resources_json.h. */
#include "codec/resources_json.h"

#include <errno.h>
#include <string.h>

#include <jansson.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "codec/json_util.h"
#include "codec/volume_json.h"

#define TEXT_MAX (1024u * 1024)

/* A resource that is being converted to the text form. */
struct entry {
    const json_t *json;
    const char *name;
    struct mu_buf *out;
    struct mu_error *err;
};

static int refuse(const struct entry *e, const char *what)
{
    return mu_fail(e->err, MU_E_INVALID, "resource '%s': %s", e->name, what);
}

/* False if the string is NULL or empty, or contains a delimiter of the text form. */
static bool is_word(const char *text)
{
    return text != NULL && text[0] != '\0' && strpbrk(text, "()[]{}:;, \t\r\n") == NULL;
}

static const char *role_of(const struct entry *e)
{
    const json_t *reservations = json_object_get(e->json, "reservations");
    size_t count = json_array_size(reservations);
    /* Each reservation refines the previous one, so the last reservation has the
     * resource's role. */
    if (count > 0) {
        const json_t *last = json_array_get(reservations, count - 1);
        return json_string_value(json_object_get(last, "role"));
    }
    const json_t *role = json_object_get(e->json, "role");
    return role == NULL ? "" : json_string_value(role);
}

static int put_scalar(const struct entry *e)
{
    const json_t *value = json_object_get(json_object_get(e->json, "scalar"), "value");
    if (json_is_integer(value)) {
        (void)mu_buf_printf(e->out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else if (json_is_real(value)) {
        /* 17 digits would show 0.1 as 0.10000000000000001. */
        (void)mu_buf_printf(e->out, "%.15g", json_real_value(value));
    } else {
        return refuse(e, "scalar.value is not a number");
    }
    return 0;
}

static int put_ranges(const struct entry *e)
{
    const json_t *list = json_object_get(json_object_get(e->json, "ranges"), "range");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *begin = json_object_get(json_array_get(list, i), "begin");
        const json_t *end = json_object_get(json_array_get(list, i), "end");
        if (!json_is_integer(begin) || !json_is_integer(end)) {
            return refuse(e, "a range has no begin or no end");
        }
        (void)mu_buf_printf(e->out, "%c%" JSON_INTEGER_FORMAT "-%" JSON_INTEGER_FORMAT,
                            i == 0 ? '[' : ',', json_integer_value(begin),
                            json_integer_value(end));
    }
    (void)mu_buf_puts(e->out, json_array_size(list) == 0 ? "[]" : "]");
    return json_is_array(list) ? 0 : refuse(e, "ranges.range is not a list");
}

static int put_set(const struct entry *e)
{
    const json_t *list = json_object_get(json_object_get(e->json, "set"), "item");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (!is_word(item)) {
            return refuse(e, "an item of the set is not a word");
        }
        (void)mu_buf_printf(e->out, "%c%s", i == 0 ? '{' : ',', item);
    }
    (void)mu_buf_puts(e->out, json_array_size(list) == 0 ? "{}" : "}");
    return json_is_array(list) ? 0 : refuse(e, "set.item is not a list");
}

/* The member "type" may be missing, because the name of the member that holds the value
 * also shows the type. */
static int put_value(const struct entry *e)
{
    static const struct {
        const char *member, *type;
        int (*put)(const struct entry *e);
    } types[] = {
        {"scalar", "SCALAR", put_scalar},
        {"ranges", "RANGES", put_ranges},
        {"set", "SET", put_set},
    };
    const char *type = json_string_value(json_object_get(e->json, "type"));
    for (size_t i = 0; i < MU_COUNT_OF(types); i++) {
        if (json_object_get(e->json, types[i].member) != NULL &&
            (type == NULL || strcmp(type, types[i].type) == 0)) {
            return types[i].put(e);
        }
    }
    return refuse(e, "has no value that fits its type; the types are SCALAR with "
                     "scalar.value, RANGES with ranges.range and SET with set.item");
}

/* Return the member disk.source, or NULL if the resource has none. A disk with a source
 * is separate from the disk that holds the work_dir. */
static const json_t *source_of(const struct entry *e)
{
    return json_object_get(json_object_get(e->json, "disk"), "source");
}

/* Append one resource, such as "mem(web):512". */
static int put_entry(struct entry *e)
{
    /* Each of these members makes a resource special, so its name and amount are not
     * enough to describe it. Examples are a separate disk, and a resource that tasks may
     * lose at any time. */
    static const char *const unsupported[] = {"disk", "revocable", "shared",
                                              "provider_id"};
    if (source_of(e) != NULL) {
        return 0; /* resources_json_disks() reads it */
    }
    e->name = json_string_value(json_object_get(e->json, "name"));
    if (!is_word(e->name)) {
        return mu_fail(e->err, MU_E_INVALID,
                       "a resource in the JSON list has no name, or one with blanks or "
                       "brackets");
    }
    for (size_t i = 0; i < MU_COUNT_OF(unsupported); i++) {
        if (json_object_get(e->json, unsupported[i]) != NULL) {
            return mu_fail(e->err, MU_E_INVALID,
                           "resource '%s': Muster does not have resources with '%s'",
                           e->name, unsupported[i]);
        }
    }
    const char *role = role_of(e);
    if (role == NULL || (role[0] != '\0' && !is_word(role))) {
        return refuse(e, "its role is not a word");
    }
    (void)mu_buf_printf(e->out, "%s%s", e->out->len > 0 ? ";" : "", e->name);
    if (role[0] != '\0') {
        (void)mu_buf_printf(e->out, "(%s)", role);
    }
    (void)mu_buf_putc(e->out, ':');
    return put_value(e);
}

int resources_json_disks(const char *given,
                         const char *default_role,
                         struct mu_resources *out,
                         struct mu_error *err)
{
    json_auto_t *list = json_loads(given, JSON_REJECT_DUPLICATES, NULL);
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(list); i++) {
        struct entry e = {.json = json_array_get(list, i), .name = "disk", .err = err};
        const char *role = source_of(&e) != NULL ? role_of(&e) : NULL;
        if (role != NULL) {
            status = disk_decode(e.json, role[0] != '\0' ? role : default_role, out, err);
        }
    }
    return status;
}

int resources_json_to_text(const char *given, char **out_text, struct mu_error *err)
{
    char first = given[strspn(given, " \t\r\n")];
    /* A JSON object is not a valid value either. It is still parsed as JSON, because the
     * error messages below explain the mistake better than those of the text parser. */
    if (first != '[' && first != '{') {
        *out_text = mu_xstrdup(given);
        return 0;
    }
    json_error_t where;
    json_auto_t *list = json_loads(given, JSON_REJECT_DUPLICATES, &where);
    if (list == NULL) {
        return mu_jr_explain(&where, err);
    }
    if (!json_is_array(list)) {
        return mu_fail(
            err, MU_E_INVALID,
            "the JSON is not a list of resources: "
            "[{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":4}}]");
    }
    MU_AUTO_BUF(out, TEXT_MAX);
    int status = 0;
    for (size_t i = 0; status == 0 && i < json_array_size(list); i++) {
        struct entry e = {.json = json_array_get(list, i), .out = &out, .err = err};
        status = put_entry(&e);
    }
    if (status == 0 && !mu_buf_ok(&out)) {
        status = mu_fail(err, -E2BIG, "the JSON list of resources is too long");
    }
    if (status == 0) {
        *out_text = mu_xstrdup(mu_buf_str(&out));
    }
    return status;
}

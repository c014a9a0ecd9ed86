/* See shapes.h. The depth of each recursion is that of the shape, not of the data. */
#include "kit/shapes.h"

#include <stdio.h>
#include <stdlib.h>

void plug_shape_fail_test(const struct mu_error *fault)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment */
    if (getenv("MUSTER_TEST_STRICT") != NULL) {
        (void)fprintf(stderr, "assertion failed: %s\n", fault->text);
        abort();
    }
}

static bool fits_type(enum plug_type type, const json_t *value)
{
    switch (type) {
    case PLUG_TYPE_TEXT:
    case PLUG_TYPE_TEXT_ID:
        return json_is_string(value);
    case PLUG_TYPE_NUMBER:
    case PLUG_TYPE_NUMBER_ID:
        return json_is_integer(value);
    case PLUG_TYPE_REAL:
        return json_is_number(value);
    case PLUG_TYPE_FLAG:
        return json_is_boolean(value);
    case PLUG_TYPE_LIST:
    case PLUG_TYPE_RECORD_LIST:
        return json_is_array(value);
    case PLUG_TYPE_MAP:
    case PLUG_TYPE_RECORD:
    case PLUG_TYPE_RECORD_MAP:
        return json_is_object(value);
    case PLUG_TYPE_ANY:
        break;
    }
    return true;
}

static int check_type(const char *key,
                      enum plug_type type,
                      const json_t *value,
                      struct mu_error *err)
{
    return json_is_null(value) || fits_type(type, value)
               ? 0
               : mu_fail(err, MU_E_INVALID, "the field '%s' has the wrong type", key);
}

void plug_shape_set(json_t *object, const char *key, enum plug_type type, json_t *value)
{
    struct mu_error fault;
    if (value == NULL) {
        (void)json_object_del(object, key); /* it may be missing */
        return;
    }
    if (check_type(key, type, value, &fault) < 0) {
        plug_shape_fail_test(&fault);
    }
    (void)json_object_set_new(object, key, value); /* the object may be NULL */
}

/* ---- an object beside its stored form ---- */

static const struct plug_field *find_field(const struct plug_field *shape,
                                           const char *key)
{
    while (shape->key != NULL && strcmp(shape->key, key) != 0) {
        shape++;
    }
    return shape->key != NULL ? shape : NULL;
}

static bool is_id(const struct plug_field *f)
{
    return f->type == PLUG_TYPE_TEXT_ID || f->type == PLUG_TYPE_NUMBER_ID;
}

static bool has_ids(const struct plug_field *shape)
{
    while (shape->key != NULL && !is_id(shape)) {
        shape++;
    }
    return shape->key != NULL;
}

/* Inner records do not count, because they may differ in newer fields. */
static bool is_same_thing(const struct plug_field *shape,
                          const json_t *a,
                          const json_t *b,
                          bool by_ids)
{
    for (const struct plug_field *f = shape; f->key != NULL; f++) {
        if (by_ids ? !is_id(f) : f->inner != NULL) {
            continue;
        }
        const json_t *of_a = json_object_get(a, f->key),
                     *of_b = json_object_get(b, f->key);
        if (of_a != of_b && !json_equal(of_a, of_b)) {
            return false;
        }
    }
    return true;
}

/* Lists mostly keep their order, so each search begins behind the last match. */
static json_t *find_element(const struct plug_field *shape,
                            const json_t *element,
                            const json_t *stored,
                            size_t *next)
{
    size_t count = json_array_size(stored);
    bool by_ids = has_ids(shape);
    for (size_t i = 0; i < count; i++) {
        size_t at = (*next + i) % count;
        if (is_same_thing(shape, element, json_array_get(stored, at), by_ids)) {
            *next = at + 1;
            return json_array_get(stored, at);
        }
    }
    return NULL;
}

typedef void (*pair_cb)(const struct plug_field *shape,
                        json_t *object,
                        json_t *stored,
                        void *arg);

/* Call cb for the object and each record in it, with its stored form or NULL.
 * NOLINTNEXTLINE(misc-no-recursion) */
static void each_pair(
    const struct plug_field *shape, json_t *object, json_t *stored, pair_cb cb, void *arg)
{
    if (shape == NULL || object == NULL || json_equal(object, stored)) {
        return;
    }
    stored = is_same_thing(shape, object, stored, true) ? stored : NULL;
    cb(shape, object, stored, arg);
    for (const struct plug_field *f = shape; f->key != NULL; f++) {
        json_t *value = f->inner != NULL ? json_object_get(object, f->key) : NULL;
        json_t *before = value != NULL ? json_object_get(stored, f->key) : NULL;
        json_t *one;
        if (f->type == PLUG_TYPE_RECORD_LIST) {
            size_t i, next = 0;
            json_array_foreach (value, i, one) {
                each_pair(f->inner, one, find_element(f->inner, one, before, &next), cb,
                          arg);
            }
        } else if (f->type == PLUG_TYPE_RECORD_MAP) {
            const char *name;
            json_object_foreach (value, name, one) {
                each_pair(f->inner, one, json_object_get(before, name), cb, arg);
            }
        } else {
            each_pair(f->inner, value, before, cb, arg);
        }
    }
}

static void
check_pair(const struct plug_field *shape, json_t *object, json_t *stored, void *arg)
{
    struct mu_error *fault = arg;
    const char *key;
    const json_t *value;
    if (fault->code == 0 && !json_is_object(object) && !json_is_null(object)) {
        (void)mu_fail(fault, MU_E_INVALID, "a record is not an object");
    }
    json_object_foreach (object, key, value) {
        const struct plug_field *f = find_field(shape, key);
        if (fault->code < 0 || json_equal(value, json_object_get(stored, key))) {
            continue;
        }
        fault->code = f != NULL ? check_type(key, f->type, value, fault)
                                : mu_fail(fault, MU_E_INVALID,
                                          "the field '%s' is not declared", key);
    }
}

int plug_shape_check(const struct plug_field *shape,
                     json_t *object,
                     json_t *stored,
                     struct mu_error *err)
{
    struct mu_error fault = {0};
    each_pair(shape, object, stored, check_pair, &fault);
    return fault.code < 0 ? mu_fail(err, fault.code, "%s", fault.text) : 0;
}

static void keep_pair(const struct plug_field *shape,
                      json_t *object,
                      json_t *stored,
                      void *has_changed)
{
    const char *key;
    json_t *value;
    json_object_foreach (stored, key, value) {
        if (find_field(shape, key) == NULL && json_object_get(object, key) == NULL &&
            json_object_set(object, key, value) == 0) {
            *(bool *)has_changed = true;
        }
    }
}

bool plug_shape_keep(const struct plug_field *shape, json_t *object, json_t *stored)
{
    bool has_changed = false;
    each_pair(shape, object, stored, keep_pair, &has_changed);
    return has_changed;
}

/* Declared fields of JSON objects. A misspelt field does not compile, and neither does a
 * read with the wrong type.
 *
 *     #define PET_FIELDS(F) F(TEXT_ID, name) F(NUMBER, born)
 *     PLUG_SHAPE(PET, PET_FIELDS);
 *     #define OWNER_FIELDS(F) F(FLAG, paid) F(RECORD_LIST, pets, PET)
 *     PLUG_SHAPE(OWNER, OWNER_FIELDS);
 *
 *     json_t *pet = json_pack("{s:s}", PET.name.key, "Rex");
 *     plug_set(pet, PET.born, json_integer(plug_get_number(twin, PET.born)));
 *
 * plug_set() and the commits of records.h check what the compiler cannot see. A fault
 * aborts only if the environment has MUSTER_TEST_STRICT, as it has in the tests. A read
 * never aborts, because the object may come from outside. Any thread. */
#ifndef PLUG_SHAPES_H
#define PLUG_SHAPES_H

#include <string.h>

#include <jansson.h>

#include <muster/error.h>

enum plug_type {
    PLUG_TYPE_TEXT,
    PLUG_TYPE_NUMBER, /* an integer */
    /* Two objects describe the same thing if they agree in all fields of these types. */
    PLUG_TYPE_TEXT_ID,
    PLUG_TYPE_NUMBER_ID,
    PLUG_TYPE_REAL, /* any number */
    PLUG_TYPE_FLAG,
    /* The contents of these three are not declared, and are replaced as a whole. */
    PLUG_TYPE_LIST,
    PLUG_TYPE_MAP,
    PLUG_TYPE_ANY,
    /* One object of another shape, an array of them, and an object of them by name. */
    PLUG_TYPE_RECORD,
    PLUG_TYPE_RECORD_LIST,
    PLUG_TYPE_RECORD_MAP,
};

/* A shape is an array of these, which ends with a key of NULL. */
struct plug_field {
    const char *key;
    enum plug_type type;
    const struct plug_field *inner;
};

/* The array of a shape. It is a constant, so tables can name it. */
#define PLUG_FIELDS(NAME) NAME##_rows_

/* NOLINTBEGIN(bugprone-macro-parentheses): the macro declares NAME */
#define PLUG_SHAPE(NAME, LIST)                                                           \
    __attribute__((unused)) static const struct plug_field NAME##_rows_[] = {            \
        LIST(PLUG_ROW_){NULL, PLUG_TYPE_ANY, NULL}};                                     \
    __attribute__((unused)) static const struct {                                        \
        LIST(PLUG_MEMBER_)                                                               \
    } NAME = {LIST(PLUG_KEY_)}
/* NOLINTEND(bugprone-macro-parentheses) */

/* The types of the members of a shape, such as PET.name. */
struct plug_text_key {
    const char *key;
    enum plug_type type;
};
struct plug_number_key {
    const char *key;
    enum plug_type type;
};
struct plug_flag_key {
    const char *key;
    enum plug_type type;
};
struct plug_json_key {
    const char *key;
    enum plug_type type;
};

/* "", 0 and false stand for a field or an object that is missing. */
static inline const char *plug_get_text(const json_t *object, struct plug_text_key field)
{
    const char *text = json_string_value(json_object_get(object, field.key));
    return text != NULL ? text : "";
}

static inline int64_t plug_get_number(const json_t *object, struct plug_number_key field)
{
    return json_integer_value(json_object_get(object, field.key));
}

static inline bool plug_get_flag(const json_t *object, struct plug_flag_key field)
{
    return json_is_true(json_object_get(object, field.key));
}

static inline bool
plug_has_text(const json_t *object, struct plug_text_key field, const char *text)
{
    return strcmp(plug_get_text(object, field), text) == 0;
}

/* For a field of any type: lend its value, or return a new reference. NULL: missing. */
#define plug_get(object, field) json_object_get(object, (field).key)
#define plug_share(object, field) json_incref(plug_get(object, field))
/* Take the value's reference. NULL removes the field. */
#define plug_set(object, field, value)                                                   \
    plug_shape_set(object, (field).key, (field).type, value)
void plug_shape_set(json_t *object, const char *key, enum plug_type type, json_t *value);

/* Fail for a field, at any depth, that is not declared or has the wrong type, unless
 * `stored` has it too. `stored` may be NULL. JSON's null fits each type. */
int plug_shape_check(const struct plug_field *shape,
                     json_t *object,
                     json_t *stored,
                     struct mu_error *err);
/* Give `object` the fields of `stored` that only a newer version declares, at any depth.
 * They follow the ids, so the fields of a thing that was replaced are dropped. An element
 * of a list without ids keeps them while its declared fields stay the same. Returns true
 * if `object` has changed. */
bool plug_shape_keep(const struct plug_field *shape, json_t *object, json_t *stored);
/* Print the fault and abort, but only in a test. */
void plug_shape_fail_test(const struct mu_error *fault);

/* ---- private ---- */

#define PLUG_ROW_(...) PLUG_ROW_OF_(__VA_ARGS__, PLUG_NO, )
#define PLUG_ROW_OF_(type, name, inner, ...) {#name, PLUG_TYPE_##type, inner##_rows_},
#define PLUG_NO_rows_ NULL
#define PLUG_KEY_(...) PLUG_KEY_OF_(__VA_ARGS__, )
#define PLUG_KEY_OF_(type, name, ...) {#name, PLUG_TYPE_##type},
#define PLUG_MEMBER_(...) PLUG_MEMBER_OF_(__VA_ARGS__, )
#define PLUG_MEMBER_OF_(type, name, ...) struct PLUG_STRUCT_##type name;
#define PLUG_STRUCT_TEXT plug_text_key
#define PLUG_STRUCT_TEXT_ID plug_text_key
#define PLUG_STRUCT_NUMBER plug_number_key
#define PLUG_STRUCT_NUMBER_ID plug_number_key
#define PLUG_STRUCT_FLAG plug_flag_key
#define PLUG_STRUCT_REAL plug_json_key
#define PLUG_STRUCT_LIST plug_json_key
#define PLUG_STRUCT_MAP plug_json_key
#define PLUG_STRUCT_ANY plug_json_key
#define PLUG_STRUCT_RECORD plug_json_key
#define PLUG_STRUCT_RECORD_LIST plug_json_key
#define PLUG_STRUCT_RECORD_MAP plug_json_key

#endif

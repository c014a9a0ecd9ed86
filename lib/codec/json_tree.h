/* Reads a JSON text into a tree of values, with few allocations.
 *
 * The tree is one array of values in the order of the JSON text. A list or object is
 * directly followed by its contents. Strings point into a copy of the JSON text, and each
 * string ends with a '\0'. So the parser need not allocate and free memory for each
 * value. The tree never changes, and any thread may read it.
 *
 * The accessors accept NULL for an absent value. They treat a value of the wrong type
 * like an absent value. The top level of the JSON text must be an object or a list. The
 * parser refuses the same texts as the library jansson, and
 * tests/unit/codec/test_json_tree.c checks that. */
#ifndef MU_CODEC_JSON_TREE_H
#define MU_CODEC_JSON_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum mu_jv_type {
    MU_JV_NULL,
    MU_JV_FALSE,
    MU_JV_TRUE,
    MU_JV_INT,
    MU_JV_REAL,
    MU_JV_TEXT,
    MU_JV_LIST,
    MU_JV_OBJECT
};

struct mu_jv {
    union {
        int64_t integer;
        double real;
        const char *text;
        uint64_t names; /* OBJECT: filter of the names, see name_bit() in json_tree.c */
    } u;
    uint32_t count; /* bytes of a string, items of a list, members of an object */
    /* size: the number of entries that this value and its contents occupy in the tree's
     * array. */
    uint32_t type : 3, size : 29;
};

/* Returns NULL if the text is not valid. Free the result with mu_jv_free(). */
struct mu_jv *mu_jv_parse(const char *json, size_t len);
void mu_jv_free(struct mu_jv *root); /* accepts NULL */

static inline void mu_jv_cleanup(struct mu_jv **root)
{
    mu_jv_free(*root);
}
/* A variable that is declared with mu_auto_jv is freed when it goes out of scope. */
#define mu_auto_jv __attribute__((cleanup(mu_jv_cleanup)))

static inline bool mu_jv_is(const struct mu_jv *v, enum mu_jv_type type)
{
    return v != NULL && v->type == type;
}
/* The member with this name, or NULL. */
const struct mu_jv *mu_jv_get(const struct mu_jv *o, const char *name);
/* The string, or NULL. The string may contain '\0' bytes. v->count is its length. */
static inline const char *mu_jv_text(const struct mu_jv *v)
{
    return mu_jv_is(v, MU_JV_TEXT) ? v->u.text : NULL;
}
/* The integer, or 0. */
static inline int64_t mu_jv_int(const struct mu_jv *v)
{
    return mu_jv_is(v, MU_JV_INT) ? v->u.integer : 0;
}
/* The integer or real number, or 0. */
double mu_jv_number(const struct mu_jv *v);

/* The number of items of a list, or 0. */
static inline size_t mu_jv_count(const struct mu_jv *list)
{
    return mu_jv_is(list, MU_JV_LIST) ? list->count : 0;
}
/* An item of a list, or NULL. This takes O(i) time, so use mu_jv_foreach() for loops. */
const struct mu_jv *mu_jv_at(const struct mu_jv *list, size_t i);

/* Helpers for the macros below. mu_jv_first() returns the first value inside v, and
 * mu_jv_next() returns the value that follows `at`. Both return NULL if there is no such
 * value. */
static inline const struct mu_jv *mu_jv_first(const struct mu_jv *v, enum mu_jv_type type)
{
    return mu_jv_is(v, type) && v->count > 0 ? v + 1 : NULL;
}
static inline const struct mu_jv *mu_jv_next(const struct mu_jv *v,
                                             const struct mu_jv *at)
{
    return at + at->size < v + v->size ? at + at->size : NULL;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): the loops declare the names they get */
/* mu_jv_foreach (item, list) { use(item); } */
#define mu_jv_foreach(item, list)                                                        \
    for (const struct mu_jv *item##_list = (list),                                       \
                            *item = mu_jv_first(item##_list, MU_JV_LIST);                \
         item != NULL; item = mu_jv_next(item##_list, item))
/* The value of a member follows its name:
 * mu_jv_foreach_member (name, object) { use(name->u.text, name + 1); } */
#define mu_jv_foreach_member(name, object)                                               \
    for (const struct mu_jv *name##_of = (object),                                       \
                            *name = mu_jv_first(name##_of, MU_JV_OBJECT);                \
         name != NULL; name = mu_jv_next(name##_of, name + 1))
/* NOLINTEND(bugprone-macro-parentheses) */

#endif

/* Finds the line of a value in a JSON text, because jansson does not keep the positions
 * of values. Error messages about configuration files need these positions. Any
 * thread. */
#ifndef MU_CREDENTIALS_JSON_PLACE_H
#define MU_CREDENTIALS_JSON_PLACE_H

#include <stddef.h>

enum { JSON_PLACE_DEPTH_MAX = 8 };

/* The path to a value: the index of its member or item on each level, outermost first. */
struct json_place {
    size_t index[JSON_PLACE_DEPTH_MAX];
    size_t depth;
};

/* Find the line and the column, counted from 1, at which the value starts. For a member
 * of an object, find the start of its name. The text must be JSON that jansson has
 * accepted with JSON_REJECT_DUPLICATES. With this flag, jansson's objects have their
 * members in the same order as the text. */
void json_place_find(const char *text,
                     const struct json_place *place,
                     size_t *out_line,
                     size_t *out_column);

#endif

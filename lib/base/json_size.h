/* Measures a JSON text without parsing it, so that a reader can refuse the text before it
 * builds a tree. A peer needs three bytes to send an empty object, but a tree needs a few
 * hundred bytes to store it. mu_json_check_size() in <muster/text.h> applies the limits
 * for requests. text.c has both functions. Any thread may call them. */
#ifndef MU_BASE_JSON_SIZE_H
#define MU_BASE_JSON_SIZE_H

#include <stddef.h>

struct json_size {
    size_t values; /* of all types; the name of a member does not count */
    size_t objects, lists;
};

/* If the text is not valid JSON, the result covers at least the part before the error. */
struct json_size json_size_of(const char *text, size_t len);

#endif

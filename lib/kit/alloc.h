/* Memory allocation for plugins. It never returns NULL: base/alloc.h has the reasons and
 * the code. Release all memory with free(). Any thread may call these functions. */
#ifndef PLUG_ALLOC_H
#define PLUG_ALLOC_H

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/abi.h>

#include "base/alloc.h"

/* The memory of the first three is zeroed. */
#define PLUG_NEW MU_NEW
#define plug_alloc(size) mu_xcalloc(1, size)
#define plug_alloc_array mu_xcalloc
#define plug_realloc mu_xrealloc
#define plug_strdup mu_xstrdup
#define plug_format mu_xasprintf
#define PLUG_COUNT_OF MU_COUNT_OF

/* Return the array v with space for at least count + 1 elements. The array may have
 * moved. *cap is its capacity, and size is the size of one element. Example:
 *
 *     list->v = plug_grow(list->v, list->count, &list->cap, sizeof(*list->v));
 */
static inline void *plug_grow(void *v, size_t count, size_t *cap, size_t size)
{
    if (count < *cap) {
        return v;
    }
    *cap = *cap == 0 ? 16 : *cap * 2;
    return mu_xrealloc_array(v, *cap, size);
}

/* Copy the data and append a 0 byte, so that the copy is also a valid string. */
static inline void *plug_copy(const void *data, size_t len)
{
    char *copy = plug_alloc(len + 1);
    if (len > 0) {
        memcpy(copy, data, len);
    }
    return copy;
}

#endif

/* Memory allocation for plugins. It never returns NULL.
 *
 * If there is no memory for a small object, the process aborts, as in the core. This is
 * safe, because a Muster process may crash at any time without losing data. It also
 * avoids error branches that no test can reach. If a peer chooses a size, limit it before
 * you allocate, or use mu_buf, which has a limit. Release all memory with free(). Any
 * thread may call these functions. */
#ifndef PLUG_ALLOC_H
#define PLUG_ALLOC_H

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/abi.h>

/* The memory is zeroed. For size 0, the result is still a valid pointer. */
static inline void *plug_alloc(size_t size)
{
    void *p = calloc(1, size > 0 ? size : 1);
    if (p == NULL) {
        abort();
    }
    return p;
}

/* Allocate a zeroed object: struct x *p = PLUG_NEW(struct x); */
#define PLUG_NEW(type) ((type *)plug_alloc(sizeof(type)))

/* Like plug_alloc(count * size), but aborts if the product overflows. */
static inline void *plug_alloc_array(size_t count, size_t size)
{
    void *p = count > 0 && size > 0 ? calloc(count, size) : plug_alloc(0);
    if (p == NULL) {
        abort();
    }
    return p;
}

/* The memory that is added is not zeroed. */
static inline void *plug_realloc(void *old, size_t size)
{
    void *p = realloc(old, size > 0 ? size : 1);
    if (p == NULL) {
        abort();
    }
    return p;
}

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
    void *grown = reallocarray(v, *cap, size);
    if (grown == NULL) {
        abort();
    }
    return grown;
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

/* Return NULL for NULL, so that callers can copy an optional string without a check. */
static inline char *plug_strdup(const char *s)
{
    return s == NULL ? NULL : plug_copy(s, strlen(s));
}

/* Like printf() into new memory. */
static inline char *plug_format(const char *fmt, ...) MU_PRINTF(1, 2);
static inline char *plug_format(const char *fmt, ...)
{
    char *text = NULL;
    va_list ap;
    va_start(ap, fmt);
    int n = vasprintf(&text, fmt, ap);
    va_end(ap);
    if (n < 0) {
        abort();
    }
    return text;
}

#define PLUG_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#endif

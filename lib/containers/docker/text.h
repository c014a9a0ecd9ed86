/* Small functions for strings. Any thread may call them. */
#ifndef DKR_TEXT_H
#define DKR_TEXT_H

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"

static inline bool dkr_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static inline bool dkr_starts_with(const char *s, const char *prefix)
{
    return strncmp(s, prefix, strlen(prefix)) == 0;
}

/* Return the part of *rest before the next separator, and advance *rest past the
 * separator. After the last part, *rest is NULL. */
static inline char *dkr_cut(char **rest, const char *separators)
{
    char *word = strsep(rest, separators);
    assert(word != NULL); /* callers check *rest first */
    return word;
}

#endif

/* Finds the name that a user probably meant, for "Did you mean ...?". */
#ifndef MU_BASE_NEAREST_H
#define MU_BASE_NEAREST_H

#include <stddef.h>

/* Return the entry of `names` that needs the fewest changes to become `name`. Returns
 * NULL if every entry needs too many changes. The limit is strlen(name) / 3 + 1 changes,
 * or a single change if `name` has at most three letters. If several entries are equally
 * good, the first one wins. */
const char *nearest_name(const char *name, const char *const *names, size_t count);

#endif

/* An ordered map from strings to pointers. Loops visit the entries in the order of
 * strcmp().
 *
 * The map copies the keys. The values belong to the caller and must not be NULL. Get,
 * put, remove, lower_bound and upper_bound take O(log n) time on average, and each step
 * of a loop takes O(1). A zeroed struct is an empty map. */
#ifndef MU_BASE_OMAP_H
#define MU_BASE_OMAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mu_omap_entry {
    void *value;
    struct mu_omap_entry *next, *prev; /* neighbours in key order */
    struct mu_omap_entry *child[2], *parent;
    char key[];
};

struct mu_omap {
    struct mu_omap_entry *root, *first, *last;
    size_t count;
};

void mu_omap_init(struct mu_omap *m);
/* Free all entries, but not their values. The map is empty afterwards and can be used
 * again. */
void mu_omap_release(struct mu_omap *m);
/* Return the value, or NULL if the key does not exist. */
void *mu_omap_get(const struct mu_omap *m, const char *key);
/* Store a value, which must not be NULL. Returns the old value of the key, or NULL. */
void *mu_omap_put(struct mu_omap *m, const char *key, void *value);
/* Remove the entry. Returns its value, or NULL if the key does not exist. */
void *mu_omap_remove(struct mu_omap *m, const char *key);
/* Return the entry with this key, or NULL. */
struct mu_omap_entry *mu_omap_find(const struct mu_omap *m, const char *key);
/* Return the first entry whose key is >= key, or NULL. To find the keys that begin with a
 * prefix, pass the prefix as key. If there are such keys, the result is the first of
 * them. */
struct mu_omap_entry *mu_omap_lower_bound(const struct mu_omap *m, const char *key);
/* Return the first entry whose key is > key, or NULL. */
struct mu_omap_entry *mu_omap_upper_bound(const struct mu_omap *m, const char *key);

/* NOLINTBEGIN(bugprone-macro-parentheses): the loops declare the name they get */
/* The map must not change in this loop:
 * mu_omap_foreach (e, &map) { use(e->key, e->value); } */
#define mu_omap_foreach(e, m)                                                            \
    for (struct mu_omap_entry *e = (m)->first; e != NULL; e = e->next)
/* In this loop, the current entry may be removed. */
#define mu_omap_foreach_safe(e, m)                                                       \
    for (struct mu_omap_entry *e = (m)->first, *e##_next = e != NULL ? e->next : NULL;   \
         e != NULL; e = e##_next, e##_next = e != NULL ? e->next : NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

#endif

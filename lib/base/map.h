/* A hash map from strings to pointers. Loops visit the entries in the order of their
 * insertion.
 *
 * This order does not depend on hashes or addresses, so it is the same in every run, and
 * a state machine may base decisions on it. If a key gets a new value, it keeps its
 * place. The map copies the keys. The values belong to the caller and must not be NULL.
 * Get, put and remove take O(1) time. A zeroed struct is an empty map with seed 0. */
#ifndef MU_BASE_MAP_H
#define MU_BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

struct mu_map_entry {
    void *value;
    struct mu_map_entry *next, *prev; /* insertion order */
    struct mu_map_entry *chain;       /* the next entry in the same bucket */
    uint64_t hash;
    char key[];
};

struct mu_map {
    struct mu_map_entry **buckets;
    size_t bucket_count; /* in use */
    size_t count;
    struct mu_map_entry *first, *last;
    uint64_t seed;
};

void mu_map_init(struct mu_map *m, uint64_t seed);
/* Free all entries, but not their values. The map is empty afterwards and can be used
 * again. */
void mu_map_release(struct mu_map *m);
/* Return the value, or NULL if the key does not exist. */
void *mu_map_get(const struct mu_map *m, const char *key);
void *mu_map_get_len(const struct mu_map *m, const char *key, size_t len);
/* Return the entry with this key, or NULL. The caller can iterate from this entry with
 * `next`. */
struct mu_map_entry *mu_map_find(const struct mu_map *m, const char *key);
/* Store a value, which must not be NULL. Returns the old value of the key, or NULL. */
void *mu_map_put(struct mu_map *m, const char *key, void *value);
/* Store the value of a key that does not exist yet. Returns the map's copy of the key,
 * which stays valid until the entry is removed. */
const char *mu_map_add(struct mu_map *m, const char *key, void *value);
/* Remove the entry. Returns its value, or NULL if the key does not exist. */
void *mu_map_remove(struct mu_map *m, const char *key);

/* NOLINTBEGIN(bugprone-macro-parentheses): the loops declare the name they get */
/* The map must not change in this loop:
 * mu_map_foreach (e, &map) { use(e->key, e->value); } */
#define mu_map_foreach(e, m)                                                             \
    for (struct mu_map_entry *e = (m)->first; e != NULL; e = e->next)
/* In this loop, the current entry may be removed, and others may be added. */
#define mu_map_foreach_safe(e, m)                                                        \
    for (struct mu_map_entry *e = (m)->first, *e##_next = e != NULL ? e->next : NULL;    \
         e != NULL; e = e##_next, e##_next = e != NULL ? e->next : NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

#endif

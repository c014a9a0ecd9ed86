/* The registry's sorted map from keys to bytes. The order is that of strcmp(). The map
 * owns copies of its keys and values, and does no I/O.
 *
 * The map also counts how many bytes its contents need as records of the log. If the log
 * is much longer than this count, most of its records are obsolete, and the log can be
 * rewritten. */
#ifndef RLOG_MAP_H
#define RLOG_MAP_H

#include <muster/kind/registry.h>

struct rlog_map {
    void *root; /* for tsearch() */
    /* The size of all entries as put operations of codec.h. */
    uint64_t live_bytes;
    size_t count;
};

/* A zeroed struct is an empty map. */
void rlog_map_release(struct rlog_map *m);
/* Delete any `count` entries, or all if there are fewer. */
void rlog_map_shrink(struct rlog_map *m, size_t count);
/* value is not NULL. */
void rlog_map_put(struct rlog_map *m, const char *key, const void *value, size_t len);
void rlog_map_delete(struct rlog_map *m, const char *key);
/* Find the first entry whose key is greater than `after`. *out borrows from the map. */
bool rlog_map_next(const struct rlog_map *m,
                   const char *after,
                   struct mu_registry_op *out);
/* Call cb for each entry, in key order. cb must not change the map. */
void rlog_map_each(const struct rlog_map *m, mu_registry_entry_cb cb, void *arg);

#endif

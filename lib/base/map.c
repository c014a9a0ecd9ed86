/* See map.h. Entries with the same bucket form a chain, and all entries form a list in
 * the order of insertion.
 *
 * Each entry is one allocation that also contains the key. The hash depends on the
 * map's seed, so a peer cannot choose keys that collide.
 *
 * The number of buckets doubles when there are as many entries as buckets, and shrinks
 * only in mu_map_release(). To move a million entries at once would stop the event loop.
 * So each of the following insertions splits only a few of the old buckets (linear
 * hashing, Litwin 1980). The array of buckets has room for the next power of two.
 */
#include "base/map.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"

enum { FIRST_BUCKETS = 16, SPLITS_AT_ONCE = 16 };

void mu_map_init(struct mu_map *m, uint64_t seed)
{
    *m = (struct mu_map){.seed = seed};
}

void mu_map_release(struct mu_map *m)
{
    struct mu_map_entry *e = m->first;
    while (e != NULL) {
        struct mu_map_entry *next = e->next;
        free(e);
        e = next;
    }
    free(m->buckets);
    *m = (struct mu_map){.seed = m->seed};
}

/* The smallest power of two that is at least n, for n > 1. */
static size_t round_up(size_t n)
{
    return (size_t)1 << (64 - __builtin_clzll(n - 1));
}

static struct mu_map_entry **bucket_of(const struct mu_map *m, uint64_t hash)
{
    size_t room = round_up(m->bucket_count);
    size_t i = hash & (room - 1);
    return &m->buckets[i < m->bucket_count ? i : i - room / 2];
}

/* Return the address of the pointer to the entry. If the entry does not exist, return the
 * address of the NULL pointer that ends the bucket's chain. */
static struct mu_map_entry **
find_link(const struct mu_map *m, uint64_t hash, const char *key, size_t len)
{
    struct mu_map_entry **link = bucket_of(m, hash);
    while (*link != NULL) {
        const struct mu_map_entry *e = *link;
        /* The key may be a part of a longer string, so it need not end with a '\0'. */
        if (e->hash == hash && strncmp(e->key, key, len) == 0 && e->key[len] == '\0') {
            break;
        }
        link = &(*link)->chain;
    }
    return link;
}

static struct mu_map_entry *find_len(const struct mu_map *m, const char *key, size_t len)
{
    /* An empty map may have no buckets. */
    return m->count == 0 ? NULL : *find_link(m, mu_hash_key(m->seed, key, len), key, len);
}

struct mu_map_entry *mu_map_find(const struct mu_map *m, const char *key)
{
    return find_len(m, key, strlen(key));
}

void *mu_map_get_len(const struct mu_map *m, const char *key, size_t len)
{
    const struct mu_map_entry *e = find_len(m, key, len);
    return e != NULL ? e->value : NULL;
}

void *mu_map_get(const struct mu_map *m, const char *key)
{
    return mu_map_get_len(m, key, strlen(key));
}

/* Add a bucket, and move its entries there from the bucket that has held them. */
static void split(struct mu_map *m)
{
    struct mu_map_entry **old = bucket_of(m, m->bucket_count);
    struct mu_map_entry *e = *old;
    *old = m->buckets[m->bucket_count++] = NULL;
    while (e != NULL) {
        struct mu_map_entry *chain = e->chain, **bucket = bucket_of(m, e->hash);
        e->chain = *bucket;
        *bucket = e;
        e = chain;
    }
}

/* With at most one entry per bucket on average, the chains stay short. */
static void make_room(struct mu_map *m)
{
    if (m->bucket_count == 0) {
        m->buckets = mu_xcalloc(FIRST_BUCKETS, sizeof(struct mu_map_entry *));
        m->bucket_count = FIRST_BUCKETS;
    }
    if (m->bucket_count == round_up(m->bucket_count)) {
        if (m->count < m->bucket_count) {
            return;
        }
        m->buckets = mu_xrealloc_array(m->buckets, 2 * m->bucket_count,
                                       sizeof(struct mu_map_entry *));
    }
    for (int i = 0; i < SPLITS_AT_ONCE; i++) {
        split(m);
    }
}

void *mu_map_put(struct mu_map *m, const char *key, void *value)
{
    MU_PRE(value != NULL);
    size_t len = strlen(key);
    uint64_t hash = mu_hash_key(m->seed, key, len);
    if (m->bucket_count > 0) {
        struct mu_map_entry *old = *find_link(m, hash, key, len);
        if (old != NULL) {
            void *before = old->value;
            old->value = value;
            return before;
        }
    }
    make_room(m);
    struct mu_map_entry *e = mu_xalloc(sizeof(*e) + len + 1);
    struct mu_map_entry **bucket = bucket_of(m, hash);
    *e = (struct mu_map_entry){
        .value = value, .prev = m->last, .chain = *bucket, .hash = hash};
    memcpy(e->key, key, len + 1);
    *bucket = e;
    if (m->last != NULL) {
        m->last->next = e;
    } else {
        m->first = e;
    }
    m->last = e;
    m->count++;
    return NULL;
}

const char *mu_map_add(struct mu_map *m, const char *key, void *value)
{
    void *before = mu_map_put(m, key, value);
    MU_PRE(before == NULL);
    return m->last->key;
}

void *mu_map_remove(struct mu_map *m, const char *key)
{
    if (m->count == 0) {
        return NULL;
    }
    size_t len = strlen(key);
    struct mu_map_entry **link = find_link(m, mu_hash_key(m->seed, key, len), key, len);
    struct mu_map_entry *e = *link;
    if (e == NULL) {
        return NULL;
    }
    *link = e->chain;
    if (e->prev != NULL) {
        e->prev->next = e->next;
    } else {
        m->first = e->next;
    }
    if (e->next != NULL) {
        e->next->prev = e->prev;
    } else {
        m->last = e->prev;
    }
    m->count--;
    void *value = e->value;
    free(e);
    return value;
}

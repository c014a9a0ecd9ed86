/* Reads all entries of a store into s->entries, and the names of all chunks. This master
 * must have taken the store over, so that no earlier writer changes it meanwhile.
 * recovery.h describes the other steps. */
#ifndef ZKR_READING_H
#define ZKR_READING_H

#include "store.h"

struct zkr_item { /* a chunk to read */
    struct zkr_entry *entry;
    uint32_t chunk;
};

struct zkr_reading { /* a zeroed struct is empty */
    void (*done)(struct mu_registry_store *s, int rc);
    size_t waiting;             /* the number of outstanding answers */
    uint64_t unasked, unlisted; /* sets of buckets */
    struct zkr_entry *unread;   /* the next entry to ask for; NULL: none is left */
    struct zkr_item **items;
    size_t count, capacity, next;
    /* The data of an unfinished series. If series.ref.count is 0, there is none. */
    struct zkr_entry series;
    char **chunks; /* the names of all nodes below `chunks` */
    size_t chunk_count;
    /* Why the store is damaged. NULL: no damage was found. The damage is real only if
     * this master is still the writer at the end, because another writer may have changed
     * the nodes while we read them. */
    char *damage;
};

/* List only these `buckets`. Call done(s, ZOK) when everything is read, or done(s, rc)
 * when a request has failed. After a failure, `done` must begin a new round (store.h), so
 * that the outstanding answers are ignored. */
void zkr_reading_begin(struct mu_registry_store *s,
                       struct zkr_reading *r,
                       const struct zkr_ref *series,
                       uint64_t buckets,
                       void (*done)(struct mu_registry_store *s, int rc));
/* Leaves an empty struct. */
void zkr_reading_release(struct zkr_reading *r);

#endif

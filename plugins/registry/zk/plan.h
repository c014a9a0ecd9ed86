/* Converts a batch of the core to operations of ZooKeeper. The code does no I/O.
 *
 * A batch becomes one multi-operation, so either all of it is stored or nothing.
 * ZooKeeper accepts no request of 1 MiB or more. So the writer first stores big values in
 * chunks, and the multi-operation only checks that the chunks exist. If a batch is still
 * too big, it becomes a series of plans: see series.h. */
#ifndef ZKR_PLAN_H
#define ZKR_PLAN_H

#include "layout.h"
#include "zk/session.h"

/* The entries of a store, as they are when all batches have succeeded. With them, the
 * writer need not ask ZooKeeper before each batch, and the core can read the store in
 * slices. The entries form a tsearch() tree. */
struct zkr_entry {
    char *key;
    char *value; /* has ref.len bytes */
    struct zkr_ref ref;
};
struct zkr_entries {
    void *root;
    uint32_t in_bucket[ZKR_BUCKETS]; /* how many entries each has */
};

struct zkr_entry *zkr_entries_get(const struct zkr_entries *e, const char *key);
/* Return the first entry whose key is greater than `after`, or NULL. */
struct zkr_entry *zkr_entries_next(const struct zkr_entries *e, const char *after);
/* Add an entry without a value, or return the existing one. */
struct zkr_entry *zkr_entries_put(struct zkr_entries *e, const char *key);
void zkr_entries_remove(struct zkr_entries *e, const char *key);
/* Remove any one entry. Return false if there is none. */
bool zkr_entries_remove_any(struct zkr_entries *e);
void zkr_entries_release(struct zkr_entries *e);
/* Return the set of the buckets that have entries. */
uint64_t zkr_entries_buckets(const struct zkr_entries *e);

/* The indexes of the first operations of a plan. writer.c fills in the versions of the
 * first two operations, and the number of the batch. The batch's own operations begin at
 * ZKR_PLAN_OWN. */
enum { ZKR_PLAN_FENCE, ZKR_PLAN_LAST, ZKR_PLAN_OWN };

/* The maximum size of a request. ZooKeeper's own limit is 0xfffff bytes, but it adds some
 * bytes when it stores a request. Tests set a lower limit to get many series. */
#ifndef ZKR_REQUEST_MAX
#define ZKR_REQUEST_MAX (900u * 1024)
#endif

struct zkr_plan { /* owns all paths and data */
    /* Nodes to create first, with one request each. */
    struct zks_op *chunks;
    size_t chunk_count;
    struct zks_op *ops; /* the first two are ZKR_PLAN_FENCE and _LAST */
    size_t count;
    size_t bytes; /* the memory that the plan uses */
};

/* Create the plan for a batch. `entries` is updated as if the batch had succeeded
 * already. `set` is a unique prefix for the names of the chunks. Return -E2BIG if the
 * batch does not fit into one multi-operation. In that case `entries` is unchanged. */
int zkr_plan_make(struct zkr_plan *out_plan,
                  const char *root,
                  struct zkr_entries *entries,
                  const struct mu_registry_op *ops,
                  size_t count,
                  const char *set,
                  struct mu_error *err);
/* Return how many operations from the start of `ops` certainly fit into one plan. The
 * result is at least 1. */
size_t zkr_plan_fits(const char *root,
                     const struct zkr_entries *entries,
                     const struct mu_registry_op *ops,
                     size_t count);
void zkr_plan_release(struct zkr_plan *p);

/* The functions below build plans step by step. series.c and recovery.c use them. */
struct zks_op *
zkr_plan_push(struct zkr_plan *p, int kind, const char *root, const char *name);
void zkr_plan_set_data(
    struct zkr_plan *p, struct zks_op *op, char tag, const void *data, size_t len);
/* Write the chunks of a value, and check them in the multi-operation. */
void zkr_plan_write_chunks(struct zkr_plan *p,
                           const char *root,
                           const struct zkr_ref *ref,
                           const char *value);
/* Delete the chunks of a value. */
void zkr_plan_drop_chunks(struct zkr_plan *p,
                          const char *root,
                          const struct zkr_ref *ref);

#endif

/* The warden works on the registry as a whole. It has three jobs:
 *
 * - Save: it reads all stores as they are at one moment (backup/backup_file.h).
 * - Restore: it stages a file, and ends the leadership. At the beginning of each
 *   leadership, it carries out a staged restore before the owners of the stores see any
 *   entry (warden.h).
 * - It keeps an empty store from its owner if the state of the cluster is elsewhere.
 *
 * The warden uses only recover() and commit() of the registry, so it works with every
 * registry plugin. Use it only on the event loop's thread. */
#ifndef MU_MASTER_BACKUP_WARDEN_H
#define MU_MASTER_BACKUP_WARDEN_H

#include <muster/kind/api.h>

#include "backup/backup_file.h"
#include "base/vec.h"

struct warden;
struct registry_store;

/* What happens if a store is empty: the values of --empty_registry. */
enum warden_policy {
    WARDEN_CHECK,   /* use it, unless another registry has state */
    WARDEN_RESTORE, /* wait for a restore */
    WARDEN_START,   /* use it */
};

#define WARDEN_STORES_MAX 17

struct warden_config {
    const struct mu_host *host;
    /* The first store is the master's, which is NULL in `muster scheduler`. The stores of
     * the frameworks follow. At least one store is not NULL. */
    struct registry_store *stores[WARDEN_STORES_MAX];
    /* Other registries do not matter for such a store, and search() is not called. */
    bool is_exempt[WARDEN_STORES_MAX];
    bool has_one_plugin; /* the master and the frameworks use one registry */
    enum warden_policy policy;
    /* Find out whether another registry has state for this store. The answer is one call
     * of warden_searched(), at once or later. One search runs at a time. */
    void (*search)(void *arg, const char *store);
    /* End the leadership at once. Never called inside a step of a machine. */
    void (*abdicate)(void *arg);
    void (*failed)(void *arg, const char *text); /* this process must end */
    void *arg;
};

/* Call this before the first recovery of a store. */
struct warden *warden_create(const struct warden_config *cfg);
/* Call this after the stores have stopped. k may be NULL. */
void warden_destroy(struct warden *k);

/* `found` is NULL if no other registry has state. Otherwise it is a phrase that says
 * where the state is. */
void warden_searched(struct warden *k, const char *found);

/* See backup_save() and backup_restore() in <muster/kind/api.h>. */
MU_NODISCARD int
warden_save(struct warden *k, mu_backup_cb cb, void *arg, struct mu_error *err);
MU_NODISCARD int warden_restore(struct warden *k,
                                struct mu_slice file,
                                bool may_replace,
                                mu_backup_cb cb,
                                void *arg,
                                struct mu_error *err);

/* If the warden holds a store back, append the reason as a phrase. Does nothing if `out`
 * is not empty. k may be NULL. */
void warden_explain(const struct warden *k, struct mu_buf *out);

/* ---- the writes of a restore ---- */

/* The writes of a restore. The functions do no I/O.
 *
 * A restore changes several stores, and is larger than one commit. So the leader first
 * copies the file into one store, the "home" ("staging"). Each key takes one commit:
 *
 *   the home:          !restore/0000, !restore/0001, ...   the file, in pieces
 *   each other store:  !restore                            "look at the home first"
 *   the home:          !restore                            the number of pieces
 *
 * The last commit decides. Before it, the keys are garbage, which the next leader
 * deletes. After it, each new leader carries the restore out before it uses a store, and
 * last in the home. The last commit in each store deletes its '!' keys. So a leader may
 * die at any point, and the next one goes on. */

/* A ZooKeeper server keeps its last 500 requests in memory, so they must be small. */
#define STAGING_PIECE_BYTES ((size_t)64 * 1024)

/* One commit of the staging. `op` points into this struct and into the file. */
struct staging_write {
    size_t store; /* 0: the home. The other stores follow. */
    struct mu_registry_op op;
    bool is_last;
    char text[32];
};

/* Get the write with this number, beginning with 0. */
void staging_write_get(const char *file,
                       size_t len,
                       size_t store_count,
                       size_t number,
                       struct staging_write *out);
/* Append the staged file to out. `home` has all entries of that store. Return false if
 * the staging was not completed. */
bool staging_read(struct backup_entries home, struct mu_buf *out);

/* The way from the entries that a store has to those that it shall have. */
struct staging_change {
    struct backup_entries own; /* begins with the '!' keys */
    struct backup_entries have, want;
    MU_VEC(struct mu_registry_op) batch;
};

/* If want is NULL, only the '!' keys are deleted. The bytes of both lists are
 * borrowed. */
void staging_change_init(struct staging_change *c,
                         struct backup_entries have,
                         const struct backup_entries *want);
/* Put the next commit into c->batch. Return false if the change is complete. */
bool staging_change_next(struct staging_change *c);
void staging_change_release(struct staging_change *c);

#endif

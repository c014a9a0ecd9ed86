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
#ifndef MU_STORE_WARDEN_H
#define MU_STORE_WARDEN_H

#include <muster/kind/api.h>

#include "backup/backup_file.h"

struct warden;
struct registry_store;

/* What happens if a store is empty: the values of --empty_registry. */
enum warden_policy {
    WARDEN_CHECK,   /* use it, unless another registry has state */
    WARDEN_RESTORE, /* wait for a restore */
    WARDEN_START,   /* use it */
};

#define WARDEN_STORES_MAX 18

struct warden_config {
    const struct mu_host *host;
    /* The first store is the master's, which is NULL in `muster scheduler`. The stores of
     * the frameworks and of the plugins follow. At least one store is not NULL. */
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

/* A restore writes the file in pieces of this size (see warden.c). A ZooKeeper server
 * keeps its last 500 requests in memory, so the pieces must be small. */
#define STAGING_PIECE_BYTES ((size_t)64 * 1024)

#endif

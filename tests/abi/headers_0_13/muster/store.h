/* The interface "store", since 0.10: keys and values of a plugin that outlive its master.
 *
 * Masters and `muster scheduler` offer it (find_interface() in host.h), unless they have
 * --no-store. Each plugin has a part of its own, and cannot name the keys of another. The
 * parts are in the registry, and as durable as that. A part stays, also in backups, while
 * its plugin is not loaded. Only the leader reads and writes, between `loaded` and
 * `lost`. `loaded` may come late or never. `muster status` then says why. Loop thread. */
#ifndef MU_STORE_H
#define MU_STORE_H

#include <muster/kind/registry.h>

MU_EXTERN_C_BEGIN

#define MU_STORE_INTERFACE "store"
/* A key is a text of 1 to this many bytes. A value has up to MU_REGISTRY_VALUE_MAX. */
#define MU_STORE_KEY_MAX 256u
#define MU_STORE_BYTES_MAX (16u * 1024 * 1024)
/* No backup has the keys that begin with this character, and no restore changes them. */
#define MU_STORE_NO_BACKUP '~'

struct mu_store; /* the part of one plugin */

struct mu_store_user {
    uint32_t struct_size;
    /* The limit for the sum of the lengths of all keys and values, up to
     * MU_STORE_BYTES_MAX. A part that is stored with more counts as damaged. */
    uint32_t max_bytes;
    /* This process leads, and has the entries. is_restored: this leadership has just
     * taken them from a backup. If it ends at once, the next one may say so again. */
    void (*loaded)(void *arg, bool is_restored);
    /* Forget the entries. All commits have had their callbacks. */
    void (*lost)(void *arg);
    void *arg;
};

/* get, list and commit fail with MU_E_NOT_LEADER, MU_E_UNAVAILABLE (not loaded) or
 * MU_E_CORRUPT (damaged). They do so as soon as the leadership may have ended, which is
 * before `lost`. get and list show only commits that have succeeded. */
struct mu_store_calls {
    uint32_t struct_size;
    /* Call this in `start`, with the host that `create` has got, which names the part.
     * `user` is copied. Errors: MU_E_INVALID, MU_E_EXISTS (it is open). */
    int (*open)(void *instance,
                const struct mu_host *host,
                const struct mu_store_user *user,
                struct mu_store **out,
                struct mu_error *err);
    /* Call this in `stop`. Commits without an answer get MU_E_UNKNOWN_OUTCOME inside this
     * call, and no callback follows. s may be NULL. */
    void (*close)(struct mu_store *s);
    /* Return 1, or 0 if the key does not exist. *out is valid until the caller returns to
     * the loop, or calls the core. A 0 byte follows it. */
    int (*get)(struct mu_store *s,
               const char *key,
               struct mu_slice *out,
               struct mu_error *err);
    /* Call cb for each key that begins with `prefix`, in the order of strcmp(), before
     * returning. The values are as those of get. */
    int (*list)(struct mu_store *s,
                const char *prefix,
                mu_registry_entry_cb cb,
                void *arg,
                struct mu_error *err);
    /* Store all of `ops` or none. They are copied. Commits are stored in the order of the
     * calls. cb gets 0 (durable), MU_E_UNKNOWN_OUTCOME (`lost` follows, and the next
     * `loaded` shows the outcome), or another error (nothing was stored). If this returns
     * an error, cb never runs: MU_E_LIMIT, -EAGAIN (it fits only when earlier commits are
     * answered), MU_E_INVALID (no key, a bad key, or the same key twice). */
    int (*commit)(struct mu_store *s,
                  const struct mu_registry_op *ops,
                  size_t count,
                  mu_registry_done_cb cb,
                  void *arg,
                  struct mu_error *err);
    /* Report entries that the plugin cannot decode. `why` is a phrase, and shows no
     * value. The entries stay, `lost` follows, and the next leader tries again. If an
     * operator wipes the part, `loaded` follows. */
    void (*report_damage)(struct mu_store *s, const char *why);
    /* Call cb with a sentence for each damaged part. */
    void (*problems)(void *instance, void (*cb)(void *arg, const char *text), void *arg);
};

MU_EXTERN_C_END
#endif

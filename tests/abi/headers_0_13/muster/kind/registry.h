/* Plugins of the kind "registry": they store the state of the master and of the app
 * scheduler. A store is a durable map from string keys to bytes, sorted by key. Examples
 * of keys are "agents/<id>" and "apps/<id>/<version>".
 *
 * Several stores with different names can be open at once. Only one process writes at a
 * time: `recover` makes the caller's epoch the only writer, and commits of earlier epochs
 * fail. A commit changes all its keys or none. The plugin acknowledges a commit when the
 * commit is as durable as the plugin promises. The owner may commit again before the last
 * commit is acknowledged. The callbacks run in the order of the calls. */
#ifndef MU_KIND_REGISTRY_H
#define MU_KIND_REGISTRY_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_REGISTRY_VALUE_MAX (1024u * 1024)
#define MU_REGISTRY_KEY_MAX 512u

struct mu_buf;
struct mu_jw;
struct mu_registry_store; /* defined by the plugin */

struct mu_registry_op {
    const char *key;
    const void *value; /* NULL: delete the key; a missing key is no error */
    size_t value_len;
};

struct mu_registry_events {
    /* Either another master is now the writer, or this process cannot write any more and
     * another master may take over. The leadership is over: all pending and later commits
     * fail. */
    void (*fenced)(void *arg);
};

typedef void (*mu_registry_entry_cb)(void *arg,
                                     const char *key,
                                     const void *value,
                                     size_t value_len);
/* status is 0, MU_E_FENCED, MU_E_UNKNOWN_OUTCOME, -ECANCELED (the store was closed), or
 * an errno code of the plugin. */
typedef void (*mu_registry_done_cb)(void *arg, int status, const char *error_text);

enum mu_registry_bits {
    /* The data exists only in this process and is lost when the process ends. The data
     * does not include what other masters wrote while they led. */
    MU_REGISTRY_PRIVATE = 1u << 0,
};

/* Since 0.9: does a master still write under the epoch that has refused this master? */
enum mu_registry_rival {
    MU_REGISTRY_RIVAL_UNKNOWN = 0,
    MU_REGISTRY_RIVAL_LIVES,
    /* The core may ask the election for higher epochs (raise_epoch in kind/election.h).
     */
    MU_REGISTRY_RIVAL_ENDED,
};

/* Questions of the command `muster log`, which reads a registry's files while no process
 * has them open. */
enum mu_registry_question {
    MU_REGISTRY_STATUS = 1, /* a summary of each log */
    MU_REGISTRY_DUMP,       /* every record, one per line */
    MU_REGISTRY_VERIFY,     /* are all records intact and consistent? */
};

enum mu_registry_inspection_bits {
    MU_REGISTRY_WHOLE_VALUES = 1u << 0, /* DUMP: do not shorten values */
    /* DUMP: also print the map that results from the records */
    MU_REGISTRY_MAP = 1u << 1,
    MU_REGISTRY_JSON = 1u << 2, /* STATUS, VERIFY: each line is a JSON object */
};

struct mu_registry_inspection {
    uint32_t struct_size;
    uint32_t question; /* enum mu_registry_question */
    uint32_t bits;     /* enum mu_registry_inspection_bits */
    const char *work_dir;
    const char *store; /* NULL: all stores */
    void *arg;         /* for put and journal_read */
    /* Print a line of the answer. line has no newline. */
    void (*put)(void *arg, const char *line);
    /* Read a journal without changing it. on_record runs before this returns. A damaged
     * file is not an error: on_record gets the intact records, and the report shows where
     * the damage is. Errors: -EWOULDBLOCK (a process has the file open; the error text
     * names the process), errno codes. */
    int (*journal_read)(void *arg,
                        const char *path,
                        mu_journal_visit_cb on_record,
                        void *record_arg,
                        struct mu_journal_report *out,
                        struct mu_error *err);
    /* Since 0.10, only for salvage(). A random number that is not 0. */
    uint64_t random;
    /* Since 0.10, only for salvage(). Give a journal the second name `aside`, and then
     * put a new journal with these records in its place. After a crash, `path` has the
     * old journal or the new one. Errors: as for journal_read. */
    int (*journal_replace)(const char *path,
                           const char *aside,
                           const struct mu_buf *records,
                           size_t count,
                           struct mu_error *err);
};

/* Since 0.9. A master whose registry is empty asks other registry plugins whether they
 * have the cluster's state. The struct is valid during the call of search(). */
struct mu_registry_search {
    uint32_t struct_size;
    const struct mu_host *host; /* its work_dir() is the directory to look in */
    const char *store;
    const char *zk_url;                         /* the flag --zk; NULL: not given */
    void *arg;                                  /* for the three functions */
    void (*on_key)(void *arg, const char *key); /* in any order */
    mu_registry_done_cb done;
    /* As in struct mu_registry_inspection. */
    int (*journal_read)(void *arg,
                        const char *path,
                        mu_journal_visit_cb on_record,
                        void *record_arg,
                        struct mu_journal_report *out,
                        struct mu_error *err);
    const char *zk_tls, *zk_sasl; /* the flags of these names; NULL: not given */
};

struct mu_registry_ops {
    uint32_t struct_size;
    /* Open a store, after start. name is "master", or the store of a framework plugin,
     * such as "apps": up to 32 lower-case letters, digits and underscores. Before 0.9
     * there were only these two. events must stay valid until the store is closed. */
    int (*open)(void *instance,
                const char *name,
                const struct mu_registry_events *events,
                void *arg,
                struct mu_registry_store **out,
                struct mu_error *err);
    /* Become the only writer. Calls on_entry for all entries in the order of their keys
     * (strcmp), then cb. MU_E_FENCED: the store has seen a newer epoch. To read the
     * entries for a backup, a writer without `next` calls recover again with the same
     * epoch, when all its commits are answered. */
    int (*recover)(struct mu_registry_store *s,
                   uint64_t epoch,
                   mu_registry_entry_cb on_entry,
                   mu_registry_done_cb cb,
                   void *arg,
                   struct mu_error *err);
    /* Apply all of `ops` or none of them. The plugin copies `ops`. If this returns an
     * error, cb never runs: -E2BIG (a key or value is too long; the error text names the
     * key), MU_E_INVALID (recover has not succeeded yet).
     *
     * A key may occur several times in `ops`. The operations apply in their order, so the
     * last one wins.
     *
     * The owner never splits a commit, and `count` has no limit: a release of 70 apps has
     * about 140 keys. If the back end limits its transactions, stage the operations, and
     * make them valid with one last write. A plugin that has a largest commit refuses a
     * larger one with -E2BIG, changes nothing, and names the limit in the error text. */
    int (*commit)(struct mu_registry_store *s,
                  const struct mu_registry_op *ops,
                  size_t count,
                  mu_registry_done_cb cb,
                  void *arg,
                  struct mu_error *err);
    void (*close)(struct mu_registry_store *s, mu_cb closed_cb, void *arg);
    uint32_t bits; /* enum mu_registry_bits */
    /* Optional (NULL). Answer a question of `muster log`. This works without an instance
     * and writes nothing. Return 0 if no problem was found, 1 if the answer reports
     * problems, and a negative code if the files cannot be read. */
    int (*inspect)(const struct mu_registry_inspection *what, struct mu_error *err);
    /* explain and describe are optional (NULL). They must also work for a store that is
     * not open, because the core also calls them on standby masters. */
    /* Append the reason why the store does not answer, as one phrase for an operator:
     * "nothing can be written: 1 of 3 replicas answer, 2 are needed". Append nothing if
     * no reason is known. */
    void (*explain)(void *instance, const char *name, struct mu_buf *out);
    /* Describe the store's condition for an operator: add members to the JSON object that
     * w has open. */
    void (*describe)(void *instance, const char *name, struct mu_jw *w);
    /* Since 0.9, optional (NULL). If the latest recover of s has failed because the store
     * has seen a higher epoch, return that epoch. Otherwise return 0. *out_state gets an
     * enum mu_registry_rival. Unless the rival has ended, explain should give a reason.
     */
    uint64_t (*rival_epoch)(struct mu_registry_store *s, uint32_t *out_state);
    /* Since 0.9, optional (NULL). If this master has no space for its part of the
     * registry, append a sentence that says so, until it has space again. The core also
     * calls this on standby masters, and while no change is made. */
    void (*explain_space)(void *instance, struct mu_buf *out);
    /* Since 0.9, optional (NULL). Report the keys that the store would have if this
     * process used the plugin. This works without an instance, and changes no store.
     * Return 0 if all keys were reported inside the call. Or set *out_search and return
     * 1: then `done` runs once, later, and search_cancel() makes that happen soon. */
    int (*search)(const struct mu_registry_search *what,
                  void **out_search,
                  struct mu_error *err);
    void (*search_cancel)(void *search);
    /* Since 0.9, optional (NULL). Find the first entry whose key is greater than `after`.
     * Return 1, or 0 if there is none. *out is valid until the caller commits or returns
     * to the loop. It fails unless the latest recover has succeeded, and if the entries
     * may have changes of a later writer. With this method, on_entry of recover may be
     * NULL: the core then reads a large store over many iterations of the loop. */
    int (*next)(struct mu_registry_store *s,
                const char *after,
                struct mu_registry_op *out,
                struct mu_error *err);
    /* Since 0.10, optional (NULL). For `muster log recover`: change the files of a
     * stopped master, so that it can lead without the other masters. This works without
     * an instance. what->question is 0. */
    int (*salvage)(const struct mu_registry_inspection *what, struct mu_error *err);
};

/* A helper for registry plugins: check that all keys and values are within the limits.
 * Returns -E2BIG if a limit is exceeded, or MU_E_INVALID for an empty key. The error text
 * names the key and the limit. Any thread. */
MU_API MU_NODISCARD int mu_registry_check_ops(const struct mu_registry_op *ops,
                                              size_t count,
                                              struct mu_error *err);

MU_EXTERN_C_END
#endif

/* The plugin kind `framework`: a scheduler that runs inside the process of a master, or
 * of `muster scheduler`. It works while its process leads. It exchanges the messages of
 * domain/message.h with the master, and keeps its state in a store of the registry.
 *
 * The kind is always locked (<muster/locked/plugin.h>). In a master's process, the ACLs
 * do not apply to a framework. plugins/framework/skeleton is the template.
 *
 * The core calls create, attach and start, and then for each leadership: lead, the
 * methods of the store and of the link in any order, and follow. It calls stop after the
 * last follow. All functions belong to the loop thread. */
#ifndef MU_LOCKED_FRAMEWORK_H
#define MU_LOCKED_FRAMEWORK_H

#include <muster/kind/api.h>
#include <muster/kind/registry.h>

#include "domain/message.h"

struct mu_locked_core; /* <muster/locked/api.h> */

/* A bit for a flag with MU_FLAG_GLOBAL_NAME. If a plugin of another kind has a flag with
 * the same full name, that plugin gets the value, and this flag keeps its default. */
#define MU_FLAG_YIELDS (1u << 31)

/* What the core gives to one framework. It is valid from attach to the end of stop. Only
 * these functions can call the framework back before they return: check_lease, load_late,
 * and send if the master is remote. */
struct mu_framework_core {
    /* Its log lines do not name the plugin, unlike those of the host of `create`. */
    const struct mu_host *host;
    const char *hostname;     /* as advertised */
    const char *marathon_url; /* NULL: this process has no Marathon port */
    /* The master is in another process, and may be one of Mesos. */
    bool has_remote_master;
    const char *principal; /* with which this process signs in there; NULL: none */

    /* msg is copied. It is dropped if the link is down. */
    void (*send)(const struct mu_framework_core *c, const struct mu_msg *msg);
    /* End the leadership of the whole process, in the next loop iteration. */
    void (*abdicate)(const struct mu_framework_core *c);
    /* True if this process certainly leads at this moment. After a freeze, it is false
     * before follow is called. */
    bool (*may_act)(const struct mu_framework_core *c);
    /* If may_act() is false, call follow at once. Not inside connected or receive. */
    void (*check_lease)(const struct mu_framework_core *c);
    /* Call cb with a struct mu_member_row for each process that could lead next. */
    void (*list_masters)(const struct mu_framework_core *c, mu_row_cb cb, void *arg);

    /* Load the store: entry is called for each key, and then recovered. A framework with
     * a store must call this in lead, because backups wait for all stores. */
    void (*recover)(const struct mu_framework_core *c, uint64_t epoch);
    /* Store all of `ops` or none of them, after a successful recovery. `ops` is copied.
     * committed gets the token, unless the leadership ends first. */
    void (*commit)(const struct mu_framework_core *c,
                   const struct mu_registry_op *ops,
                   size_t count,
                   uint64_t token);
    /* Append the reason why the store does not answer, if one is known. */
    void (*explain_store)(const struct mu_framework_core *c, struct mu_buf *out);
    /* Read a view of the master, as query() of struct mu_core does. MU_E_UNSUPPORTED if
     * the master is remote. */
    int (*query_master)(const struct mu_framework_core *c,
                        uint32_t type,
                        const char *key,
                        mu_row_cb cb,
                        void *arg);
    /* What a locked api plugin gets: all views, and the calls of other frameworks. Use it
     * only between start and the end of stop. */
    const struct mu_locked_core *(*api)(const struct mu_framework_core *c);
    /* True if the entries of this leadership come from a backup that was just restored.
     * They may then be much older than the tasks on the agents. */
    bool (*is_restored)(const struct mu_framework_core *c);
    /* As registry_store_load_late() in store/registry_store.h: see late_prefix below. */
    int (*load_late)(const struct mu_framework_core *c, const char *prefix, char *place);
};

/* The part of struct mu_core that an app scheduler answers. All methods are required. */
struct mu_app_calls {
    int (*submit)(void *instance,
                  const struct mu_command_request *cmd,
                  mu_command_cb cb,
                  void *arg,
                  struct mu_error *err);
    /* Gets the types below MU_Q_MASTER. With a remote master it also gets the master's
     * types, and answers MU_E_UNSUPPORTED where it has no such view. */
    int (*query)(void *instance, uint32_t type, const char *key, mu_row_cb cb, void *arg);
    /* read_next() for MU_Q_APP_TASKS and MU_Q_POD_INSTANCES. *place is NULL in the first
     * call, and the core passes it to free() after the last. */
    int (*read_tasks)(void *instance,
                      uint32_t type,
                      const char *key,
                      void **place,
                      size_t max,
                      mu_row_cb cb,
                      void *arg);
    struct mu_watch *(*watch)(void *instance,

                              mu_event_cb cb,
                              void *arg);
    void (*unwatch)(struct mu_watch *w);
};

struct mu_framework_ops {
    uint32_t struct_size;
    void (*attach)(void *instance, const struct mu_framework_core *core);
    void (*lead)(void *instance, uint64_t epoch);
    /* Forget all state of the leadership. The link is down, and the store is closed. */
    void (*follow)(void *instance);
    /* The link to the master is up or down. Send SUBSCRIBE on each new link. */
    void (*connected)(void *instance, bool is_connected);
    /* The framework may take the content of msg with mu_msg_move(). */
    void (*receive)(void *instance, struct mu_msg *msg);

    /* The members below are optional (NULL). */

    /* The name of the framework's store in --app_registry: lower-case letters, digits and
     * underscores. With a store, the next three methods are required. Keys must not begin
     * with '!'. Keep the framework's id under the key "framework": backups take each
     * other key for something that a user has made. */
    const char *store;
    void (*entry)(void *instance, const char *key, const void *value, size_t len);
    /* After an error, the core logs it, and ends the leadership or the process. But if
     * the status is MU_E_CORRUPT and the framework is no app scheduler, the leadership
     * may go on. The framework must then do nothing until follow. */
    void (*recovered)(void *instance, int status, const char *text);
    void (*committed)(void *instance, uint64_t token, int status, const char *text);
    /* Another leader has taken the store over. The core then ends the leadership. */
    void (*fenced)(void *instance);

    /* Called before create. Append a line to errors for each mistake in the flags, and
     * return false if there is one. The user gets all mistakes of a start together. */
    bool (*check_flags)(const struct mu_flags *values, struct mu_buf *errors);
    /* Append the reason why /health should fail, if there is one. */
    void (*unwell)(void *instance, struct mu_buf *out);
    void (*metrics)(void *instance, mu_metric_cb cb, void *arg);
    /* At most one framework of a process has these. */
    const struct mu_app_calls *apps;
    /* A table of the framework's own type, for its locked api plugin: see framework() in
     * <muster/locked/api.h>. */
    const void *calls;
    /* recovered does not wait for the keys that begin with this text. The framework then
     * asks for them with load_late, and must not change one before it has got it. */
    const char *late_prefix;
};

/* The name of an interface (<muster/plugin.h>) whose table is a struct mu_framework_ops.
 * Its plugin owns the store of <muster/store.h>. It gets no link, and the core recovers
 * the store for it, so `lead`, `connected` and `receive` may be NULL. */
#define MU_STORE_OWNER "locked_store_owner"

#endif

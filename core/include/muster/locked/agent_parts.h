/* The interfaces of the locked extensions that are parts of an agent. The agent starts
 * and stops them itself, as it does with transports (agent.h). It may call `stop` without
 * `start`, and twice. Loop thread, unless a function says otherwise. */
#ifndef MU_LOCKED_AGENT_PARTS_H
#define MU_LOCKED_AGENT_PARTS_H

#include <stdatomic.h>
#include <string.h>

#include <muster/locked/agent.h>

struct fetch_job;
struct launches;
struct plug_user;
struct sandbox_job;

/* What the agent gives. Valid until the extension's `destroy`, but not inside it. */
struct mu_agent_services {
    void *impl;
    const struct mu_host *host; /* the core's own */
    const struct agent_containerizer *containerizers;
    size_t containerizer_count;
    /* Answers MU_Q_LOCAL_TASKS and MU_Q_LOCAL_AGENT. */
    int (*query)(void *impl, uint32_t type, const char *key, mu_row_cb cb, void *arg);
    /* To the master. Does nothing if the link has ended. */
    void (*send)(void *impl, uint64_t link, const struct mu_msg *msg);

    /* See core/agent/driver: disk/remove_tree.h, sandbox.h and launches.h. */
    int (*remove_tree)(const char *path, const atomic_bool *stop, struct mu_error *err);
    struct sandbox_job *(*sandbox_prepare)(void *impl,
                                           const struct mu_container_spec *of,
                                           void (*cb)(void *arg,
                                                      int status,
                                                      const char *text),
                                           void *arg);
    uint64_t (*sandbox_progress)(const struct sandbox_job *p, struct mu_buf *text);
    void (*sandbox_cancel)(struct sandbox_job *p);
    struct launches *launches;
    const struct agent_containerizer *(*choose)(const struct launches *l,
                                                const struct agent_containerizer *all,
                                                size_t count,
                                                const struct mu_container_spec *what,
                                                struct mu_error *err);
    void (*prepare)(struct launches *l,
                    const struct agent_containerizer *by,
                    const struct mu_container_spec *what,
                    bool asks_for_digest,
                    mu_resolved_cb cb,
                    void *arg);
    bool (*look)(const struct launches *l,
                 const struct mu_container_id *id,
                 uint64_t *out_mark,
                 struct mu_buf *text);
    void (*cancel)(struct launches *l, const struct mu_container_id *id);
};

/* Returns NULL if no containerizer in the list has this name. */
static inline const struct agent_containerizer *agent_containerizer_find(
    const struct agent_containerizer *list, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            return &list[i];
        }
    }
    return NULL;
}

/* Ask the containerizer how far the launch of a container has got (see `progress` in
 * <muster/kind/containerizer.h>). Returns false if it has nothing to report, if the
 * plugin is older than ABI 0.3, or if c is NULL. */
static inline bool agent_containerizer_look(const struct agent_containerizer *c,
                                            const struct mu_container_id *id,
                                            uint64_t *out_mark,
                                            struct mu_buf *text)
{
    return c != NULL && c->ops->progress != NULL &&
           c->ops->progress(c->instance, id, out_mark, text) == 0;
}

#define MU_FETCHER "fetcher"
struct mu_fetcher {
    uint32_t struct_size;
    /* The agent has locked its work_dir, and has started no task yet. Blocks. */
    void (*start)(void *instance, const struct mu_agent_services *agent);
    void (*stop)(void *instance);
    void (*on_prepare)(void *instance, uint64_t link, const struct mu_msg *msg);
    /* Return a directory with the downloads of this task, or NULL. The caller owns the
     * path and the directory. */
    char *(*take)(void *instance, const struct mu_task_info *task);

    /* Get ready to fetch the URIs into dir. The arguments are borrowed until `end`, which
     * follows even after an error. */
    int (*begin)(void *instance,
                 const char *dir,
                 const char *user,
                 const struct mu_uris *uris,
                 struct fetch_job **out,
                 struct mu_error *err);
    /* Fetch as this user. Blocks, on a worker thread. At most once. */
    int (*run)(struct fetch_job *j, const struct plug_user *user, struct mu_error *err);
    uint64_t (*progress)(const struct fetch_job *j, struct mu_buf *text);
    void (*cancel)(struct fetch_job *j); /* `run` returns soon, even if it begins later */
    void (*end)(struct fetch_job *j);
};

#define MU_USAGE "usage"
struct mu_usage_sampler {
    uint32_t struct_size;
    /* Called before all other functions. */
    void (*attach)(void *instance, const struct mu_agent_services *agent);
    /* The containerizers have taken over their containers. */
    void (*start)(void *instance);
    /* Call the callbacks of `measure` that still wait, because the api plugins stop. */
    void (*stop)(void *instance);
    /* WANT_USAGE: send reports on this link for for_ms, the first one at once. */
    void (*on_want)(void *instance, uint64_t link, uint64_t for_ms);
    /* See measure() of struct mu_core. */
    bool (*measure)(void *instance, mu_cb cb, void *arg);
    /* Answer MU_Q_LOCAL_USAGE. The host's row comes only if task_id is NULL. */
    int (*query)(void *instance, const char *task_id, mu_row_cb cb, void *arg);
};

#endif

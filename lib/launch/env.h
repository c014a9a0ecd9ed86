/* The environment variables of a task. Pure. */
#ifndef MU_LAUNCH_ENV_H
#define MU_LAUNCH_ENV_H

#include <muster/app.h>

struct task_place { /* where a task will run */
    const struct mu_app *app;
    struct mu_task_id task_id;
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    const char *host;
    const char *default_user; /* NULL: the agent's choice */
    /* The network of native containers in the mode container/bridge. NULL: the agent's
     * default. */
    const char *bridge_name;
    const uint16_t *host_ports; /* one per port definition or mapping; 0: no host port */
    size_t port_count;
    bool enforces_role; /* of the app's top-level group */
    /* The id that the task has in the private network. NULL: that of the app. */
    const char *member_id;
    bool has_number; /* the instance has persistent volumes */
    uint32_t number;
};

/* Add the variables that describe ports: PORT, PORTS, PORT0.., PORT_<requested>,
 * PORT_<NAME>. The arrays `requested` and `effective` have `count` entries. Entries of
 * `names` may be NULL. A name may be added twice, and then the last value counts. */
void env_add_ports(struct mu_pairs *env,
                   const uint16_t *requested,
                   const uint16_t *effective,
                   const char *const *names,
                   size_t count);

/* Append all environment variables of a task. The app's own variables come last and
 * replace others of the same name. */
void env_build(const struct task_place *place, struct mu_pairs *out);

/* Turn `env`, the variables of another instance of the same definition, into what
 * env_build() makes for this place. `env` borrows its strings. The new ones belong to
 * `own`, which must be empty and which the caller releases. Returns false if that is not
 * possible. Then `env` is of no use. */
bool env_move(const struct task_place *place, struct mu_pairs *env, struct mu_pairs *own);

/* Append all environment variables of the container c of a pod, including the variables
 * that Marathon gives pods. `place` describes the whole instance. `id` is the id of the
 * container's task. `labels` holds the labels of both the pod and the container. */
void env_build_container(const struct task_place *place,
                         const struct mu_pod_container *c,
                         const struct mu_task_id *id,
                         const struct mu_pairs *labels,
                         struct mu_pairs *out);

/* The port on which clients reach the instance: the host port if there is one, else the
 * container port. If the app has neither port, the result is 1025 + i. */
uint16_t task_effective_port(const struct task_place *place, size_t i);

#endif

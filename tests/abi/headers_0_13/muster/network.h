/* The cluster's private network, since 0.10. plugins/api/traffic/private/README.md has
 * the design.
 *
 * On an agent, containerizers join it through the interface "network". On a master,
 * schedulers ask the interface "network_hosts" where such a task can start. Loop thread
 * only. No callback runs inside the call that asked for it. */
#ifndef MU_NETWORK_H
#define MU_NETWORK_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/task.h>

MU_EXTERN_C_BEGIN

#define MU_PRIVATE_NETWORK "muster" /* its name in definitions */
/* A task belongs into the private network if it has this label. The value says who the
 * task is there: its app's id, "open" or "internal", and the names of its segments, with
 * blanks between them. The task's container names the network MU_PRIVATE_NETWORK. */
#define MU_LABEL_MEMBER "MUSTER_NETWORK_MEMBER"
/* A label and a variable of an instance with volumes: the number that stays with them. */
#define MU_LABEL_NUMBER "MUSTER_INSTANCE_NUMBER"

#define MU_NETWORK_INTERFACE "network"

struct mu_network_lease { /* valid during the callback */
    uint32_t struct_size;
    uint32_t mtu;
    const char *address, *gateway; /* IPv4 */
    const char *range;             /* of all hosts, such as "10.56.0.0/13" */
};
/* With a negative status, text says why, and lease is NULL. */
typedef void (*mu_lease_cb)(void *arg,
                            int status,
                            const char *text,
                            const struct mu_network_lease *lease);
typedef void (*mu_connected_cb)(void *arg, int status, const char *text);

/* `key` names one network namespace, which the tasks of a group share. It stays the same
 * when the agent restarts. Calls that come before the offering plugin has started wait
 * for that. A lease ends by itself when its tasks have ended and its link is gone. */
struct mu_network_calls {
    uint32_t struct_size;
    /* Get an address. A key that has one gets it again. This waits for as long as the
     * host cannot give one. */
    void (*lease)(void *instance,
                  const char *key,
                  const struct mu_task_info *task,
                  mu_lease_cb cb,
                  void *arg);
    /* The namespace at this path has a veth with the lease's address, and a default route
     * through its gateway. Take over the host's end of that veth. Until then, the
     * containerizer must let none of its packets pass. The call may be repeated. */
    void (*connect)(void *instance,
                    const char *key,
                    const char *namespace_path,
                    mu_connected_cb cb,
                    void *arg);
    /* Drop the callbacks that have this `arg`. */
    void (*cancel)(void *instance, const void *arg);
    /* Append a phrase that says what the key waits for. False: it does not wait. */
    bool (*waits_for)(void *instance, const char *key, struct mu_buf *text);
};

#define MU_NETWORK_HOSTS_INTERFACE "network_hosts"

struct mu_network_host_calls {
    uint32_t struct_size;
    /* Return true if a task of the private network should not go to this agent now, and
     * append a sentence that names the host, the reason and the remedy. */
    bool (*obstacle)(void *instance, const char *agent_id, struct mu_buf *text);
    /* cb runs when the answer for an agent may have changed. It replaces an earlier
     * callback with the same `arg`, and NULL only removes that. */
    void (*watch)(void *instance, void (*cb)(void *arg, const char *agent_id), void *arg);
};

MU_EXTERN_C_END
#endif

/* Manages the separate networks of native containers, for containers that do not use the
 * host's network.
 *
 * A network is a namespace and what CNI plugins have set up for it on the host. It
 * belongs to one container, or to all containers of a task group. These containers are
 * its "members". The network is created when the first member joins, and removed when the
 * last member has left. The network's directory (directory.h) survives a restart of the
 * agent. So the next agent can take the network over, or remove the network if all
 * members have ended meanwhile. Call these functions on the loop thread only. */
#ifndef NAT_NETWORK_NETWORKS_H
#define NAT_NETWORK_NETWORKS_H

#include "codec_record.h"
#include "instance.h"

/* clang-format off */
#define NAT_NETWORK_FLAGS \
    {"network_cni_plugins_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, \
     "/usr/lib/cni:/opt/cni/bin", "DIR[:DIR...]", \
     "Directories with the CNI plugins that connect native containers to networks."}, \
    {"network_cni_config_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "/etc/cni/net.d", "DIR", \
     "Directory with the CNI configuration files of the networks. They are read at each " \
     "use, so a new network needs no restart."}
/* clang-format on */

struct nat_networks;
/* A member's handle for its network. */
struct nat_network;

struct nat_network_ask {
    /* Containers that join with the same key share the network. The key is the name of
     * its directory. */
    const char *key;
    const char *name; /* in the configuration files */
    const struct mu_port_mappings *ports;
    const char *hostname;  /* NULL: the key */
    const char *resolvers; /* from nat_resolvers_of_task() */
    /* Set if the task belongs into the private network. */
    const struct mu_task_info *private_task;
};

/* On success, the network exists and the container is a member. On failure, `network` is
 * NULL and `text` gives the reason. Nothing of the network is left in that case, unless a
 * plugin has failed to remove it. */
typedef void (*nat_joined_cb)(void *arg,
                              int status,
                              const char *text,
                              struct nat_network *network);

/* If the agent has no work_dir, callers must not join any network, because a later agent
 * could not find and remove the networks. */
struct nat_networks *nat_networks_create(struct nat_instance *n);
/* The agent stops. No callback follows. The networks stay. */
void nat_networks_stop(struct nat_networks *s);
void nat_networks_destroy(struct nat_networks *s);

/* cb runs once, never inside this call. If nat_network_cancel() is called first, cb does
 * not run. */
void nat_network_join(struct nat_networks *s,
                      const struct nat_network_ask *ask,
                      nat_joined_cb cb,
                      void *arg);
/* Cancel the call of nat_network_join() whose `arg` was join_arg. The return value and cb
 * are as in nat_network_leave(). */
bool nat_network_cancel(struct nat_networks *s,
                        const void *join_arg,
                        mu_cb cb,
                        void *arg);
/* `progress` of <muster/kind/containerizer.h>, for the network with this key. */
int nat_network_progress(const struct nat_networks *s,
                         const char *key,
                         uint64_t *out_mark,
                         struct mu_buf *text);
/* One container has ended. Returns false if other containers still use the network.
 * Otherwise, cb is called when the removal of the network has succeeded or failed. A
 * failed removal is retried later. cb never runs inside this call, and may be NULL. */
bool nat_network_leave(struct nat_network *w, mu_cb cb, void *arg);
/* The container's address, or "". */
const char *nat_network_address(const struct nat_network *w);
const char *nat_network_gateway(const struct nat_network *w); /* or "" */
const char *nat_network_dir(const struct nat_network *w);

/* ---- after a restart of the agent ---- */

/* On a worker thread, before anything else uses s: find the networks of the last agent.
 */
void nat_networks_load(struct nat_networks *s);
/* Make a recovered container a member again. Returns NULL if its network does not
 * exist. */
struct nat_network *nat_network_rejoin(struct nat_networks *s, const char *key);
/* Remove the networks that have no members. */
void nat_networks_sweep(struct nat_networks *s);

#endif

/* One container: its data, and the table of all containers of the instance.
 *
 * driver.c drives the state machine of each container, supervisor.c talks to its
 * supervisor, and container.c answers the agent. Call these functions on the loop thread
 * only. */
#ifndef NAT_CONTAINER_H
#define NAT_CONTAINER_H

#include <muster/container.h>

#include "codec.h"
#include "instance.h"
#include "machine.h"
#include "rights.h"

struct nat_docker;
struct nat_image_wait;
struct nat_network;
struct nat_preparation;
struct nat_rootfs;
struct nat_start;

struct nat_waiter {
    struct nat_waiter *next;
    mu_status_cb cb;
    void *arg;
};

struct nat_container;

/* What a container asks of its client (docker_type/client.h). */
struct nat_client_calls {
    /* Move the supervisor's ends of stdin, stdout and stderr to out_fds, and return the
     * size of the client's terminal as for NAT_KEY_WINDOW. */
    uint32_t (*take_streams)(struct nat_container *c, int out_fds[3]);
    /* The launch is over, or the container goes. `failure` is NULL if it has started. */
    void (*on_launched)(struct nat_container *c, const char *failure);
};

struct nat_container {
    struct nat_container *next; /* in its bucket */
    struct nat_instance *n;
    /* Give an event to the state machine. This may free the container. */
    void (*handle)(struct nat_container *c, const struct nat_event *ev);
    struct nat_machine machine;
    struct mu_container_id id;
    struct mu_task_info *task; /* NULL: an orphan (recovery.h) */
    struct mu_container_conduct *conduct;
    char *sandbox, *label, *state_dir;
    struct mu_pairs env;
    int64_t cpus_limit_milli;
    /* For the type DOCKER. NULL for other types, and if the settings of a recovered
     * container are no longer valid. */
    struct nat_docker *docker;
    struct nat_preparation *preparation;         /* NULL: it does not wait for that */
    struct nat_run_client *client;               /* NULL: none, or the launch is over */
    const struct nat_client_calls *client_calls; /* NULL: it never had a client */
    struct nat_rights rights;
    /* The settings from the container's image. NULL if there is no image, or if the image
     * is not ready yet. */
    struct nat_rootfs *rootfs;
    /* False until the rights have been looked up. After a restart of the agent, that
     * happens only when a health check or shell needs them. */
    bool knows_rights;
    /* The supervisor is gone, but other programs of the container, such as health checks,
     * still run. */
    bool is_ending;
    bool is_start_held; /* NAT_STARTED has arrived, but the machine does not know yet */

    struct nat_image_wait *image_wait; /* set while waiting for the image */
    struct nat_network *network;       /* NULL: it uses the host's network */
    /* `connected` is called when the container has joined its network, and `disconnected`
     * when the network is removed. Each is NULL while no code waits for that step. */
    void (*connected)(struct nat_container *c);
    void (*disconnected)(struct nat_container *c);
    struct nat_start *start;  /* while a worker starts the supervisor */
    struct nat_link *link;    /* to the supervisor */
    struct nat_link *cleaner; /* to a running clean-up */
    /* The supervisor's NAT_EXITED or NAT_FAILED, kept until its connection ends. */
    struct nat_message *last_word;
    struct nat_message cleaned;
    struct mu_timer *timer;
    pid_t supervisor; /* 0: not known */
    pid_t cleaner_pid;
    /* A signal to send when the supervisor has started. 0: none. */
    int early_signal;

    mu_launched_cb launched_cb;
    void *launched_arg;
    struct nat_waiter *waiters; /* the callers of destroy */
};

/* Return the container with this id, or NULL. Containers in the state NAT_IS_GONE are
 * ignored. */
struct nat_container *nat_container_find(struct nat_instance *n, const char *id);
size_t nat_container_bucket(const char *id); /* an index of n->buckets */
/* Add a container. `spec` is NULL for an orphan: a container that exists on disk but not
 * in the agent's journal. */
struct nat_container *nat_container_create(struct nat_instance *n,
                                           const struct mu_container_id *id,
                                           const struct mu_container_spec *spec);
/* Give a container of the type DOCKER its settings and its environment. */
MU_NODISCARD int nat_container_describe(struct nat_container *c,
                                        const struct mu_container_spec *spec,
                                        struct mu_error *err);
/* Store the host name of a container that has started, if its volumes need that. */
void nat_container_keep_host_name(const struct nat_container *c);
/* False as soon as the supervisor is gone, even if the state machine does not know yet.
 */
bool nat_container_is_running(const struct nat_container *c);
/* Where a container with an image sees its sandbox. */
const char *nat_container_inside(const struct nat_container *c);
struct nat_namespaces nat_container_namespaces(const struct nat_container *c);
/* Remove the container from the table and free its memory. */
void nat_container_free(struct nat_container *c);
/* A container's group has come, gone or changed. Call nat_cgroups_protect() soon, once
 * for many such changes, so that launches do not wait for it. */
void nat_containers_protect(struct nat_instance *n);
/* Save a copy of the container's rights for later health checks and shells. The first
 * such program after a restart of the agent has to look the rights up. */
void nat_container_keep_rights(struct nat_instance *n,
                               const struct mu_container_id *id,
                               const struct nat_rights *rights);
/* Call `visit` for each container. The callback may free the container that it gets. */
void nat_containers_visit(struct nat_instance *n, void (*visit)(struct nat_container *c));
/* Choose and create the parent of the state directories. This parent is below the agent's
 * work_dir. If the agent has no work_dir, `agent_label`, which is a path too, takes the
 * place of the work_dir. */
void nat_containers_use_label(struct nat_instance *n, const char *agent_label);

/* Calls the agent's callbacks: the answers to launch, recover and destroy, and the
 * notification that a container has ended. Call these functions on the loop thread
 * only. */

void nat_report_launched(struct nat_container *c, int code, const char *text);
void nat_report_exited(const struct nat_container *c,
                       const struct mu_container_exit *how);
void nat_report_destroyed(struct nat_container *c, int code, const char *text);
/* Answer everything that the agent still waits for, because the agent stops. */
void nat_report_stopped(struct nat_container *c);

/* ---- recovery ---- */

/* A recovery ends when all its containers have been reported. */
struct nat_recovery {
    mu_recovered_cb on_each;
    mu_status_cb cb;
    void *arg;
    /* The number of containers that have not been reported yet. It is 1 higher until the
     * recovery of every container has begun. */
    size_t pending;
    int code; /* of the search for state directories */
};

/* Call `on_launched` of the container's client, if it has one. */
void nat_report_to_client(struct nat_container *c, const char *failure);
/* Decrement n->recovery->pending. When it reaches 0, answer the agent and free
 * n->recovery. */
void nat_report_recovery_step(struct nat_instance *n);
/* Report the state of one container from the agent's journal. `how` is NULL if the
 * container runs or has never started. */
void nat_report_recovered(const struct nat_container *c,
                          bool is_running,
                          const struct mu_container_exit *how);
/* Answer the recovery, if there is one, because the agent stops. */
void nat_report_recovery_stopped(struct nat_instance *n);

#endif

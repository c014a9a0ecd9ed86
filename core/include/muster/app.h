/* The app definition that the app scheduler stores. An api plugin, such as
 * plugins/api/marathon, accepts all input formats of Marathon and converts them to this
 * one form.
 *
 * A definition is shared by reference count and never changes once it is published. Use
 * it on the loop thread only. CPUs are in thousandths of a CPU, memory and disk in
 * thousandths of a MiB, times in ms, and capacities in parts per million.
 */
#ifndef MU_APP_H
#define MU_APP_H

#include <muster/json_writer.h>
#include <muster/task.h>

MU_EXTERN_C_BEGIN

#define MU_APP_ID_MAX 512

enum mu_constraint_op {
    MU_OP_UNIQUE = 1,
    MU_OP_CLUSTER,
    MU_OP_GROUP_BY,
    MU_OP_LIKE,
    MU_OP_UNLIKE,
    MU_OP_MAX_PER,
    MU_OP_IS
};
/* Return the operator's name as app definitions write it, or "?" if op is not an
 * operator. */
static inline const char *mu_constraint_op_name(uint32_t op)
{
    switch ((enum mu_constraint_op)op) {
    case MU_OP_UNIQUE:
        return "UNIQUE";
    case MU_OP_CLUSTER:
        return "CLUSTER";
    case MU_OP_GROUP_BY:
        return "GROUP_BY";
    case MU_OP_LIKE:
        return "LIKE";
    case MU_OP_UNLIKE:
        return "UNLIKE";
    case MU_OP_MAX_PER:
        return "MAX_PER";
    case MU_OP_IS:
        return "IS";
    }
    return "?";
}

struct mu_constraint {
    char *field; /* "hostname", "@hostname" or an attribute's name */
    uint32_t op;
    char *value; /* NULL: none */
};

struct mu_port_definition { /* host network */
    uint16_t port;          /* the service port; 0: the scheduler has to choose one */
    char *protocol, *name;  /* protocol: "tcp", "udp" or "udp,tcp"; name: may be NULL */
    struct mu_pairs labels;
};
struct mu_app_port_mapping { /* bridge and container networks */
    uint16_t container_port; /* 0: the same as the host port */
    bool has_host_port;
    uint16_t host_port; /* 0: any port from the offer */
    uint16_t service_port;
    char *protocol, *name;
    struct mu_pairs labels;
    struct mu_strings network_names;
};

enum mu_app_network {
    MU_APP_NET_HOST = 1,
    MU_APP_NET_BRIDGE,
    MU_APP_NET_CONTAINER,
    MU_APP_NET_NONE
};

struct mu_upgrade_strategy {
    uint32_t min_health_ppm, max_over_ppm; /* 1000000 = 1.0 */
};
struct mu_unreachable_strategy {
    bool disabled;
    uint64_t inactive_after_ms, expunge_after_ms;
};

/* ---- pods, since 0.6 ---- */

/* An instance of a pod consists of several native containers. They start together on one
 * agent, and share the instance's network and the volumes of the pod.
 *
 * The scheduler treats a pod as an app. For a pod, these members of struct mu_app have a
 * different meaning:
 *
 * - cpus_milli, mem_milli, disk_milli and gpus are the sums of all containers and of the
 *   executor.
 * - `ports` (host network) or `mappings` hold the endpoints of all containers, in the
 *   order of the containers. With the host network, `port` is the host's port that the
 *   endpoint needs, or 0 for any port.
 * - env, secret_env, user and labels apply to all containers. A container's own values
 *   override them.
 * - cmd, args, image, fetch and volumes are empty. The containers have their own.
 * - Since 0.9, `disks` has the persistent ones among the pod's volumes. container_path is
 *   the volume's name.
 * - The scheduler fills `checks` with the checks of all containers, in the order of the
 *   containers. It ignores the `checks` that a request contains.
 */
struct mu_pod_mount {
    char *volume; /* the name of a volume of the pod */
    char *path;   /* in the container */
    bool read_only;
};
struct mu_pod_volume {
    char *name;
    /* NULL: the app's `disks` or secret_volumes name the volume, or else it is a
     * directory that is empty at first and lives as long as the instance. */
    char *host_path;
};
struct mu_pod_container {
    char *name;
    struct mu_command command; /* user NULL: use the pod's user */
    char *image;               /* NULL: none */
    bool force_pull;
    struct mu_pairs labels, secret_env;
    int64_t cpus_milli, mem_milli, disk_milli;
    uint32_t gpus;
    struct mu_limits limits;
    size_t endpoint_count; /* how many of the app's endpoints belong to this container */
    struct mu_checks checks; /* port_index refers to this container's endpoints */
    struct mu_pod_mount *mounts;
    size_t mount_count;
    bool has_kill_grace;
    uint64_t kill_grace_ms;
    char *extra_json; /* as in struct mu_app */
};
struct mu_pod {
    struct mu_pod_container *containers;
    size_t container_count;
    struct mu_pod_volume *volumes;
    size_t volume_count;
    /* The executor's resources. Muster's executor does not use these resources, but
     * Muster reserves them as Mesos does. */
    int64_t executor_cpus_milli, executor_mem_milli, executor_disk_milli;
};

/* ---- volumes that outlive the tasks of an app, since 0.7 ---- */

enum mu_disk_type {
    MU_DISK_ROOT = 1, /* a part of the disk that holds the agent's work_dir */
    MU_DISK_PATH,     /* a part of another disk, listed in the agent's --resources */
    MU_DISK_MOUNT     /* the whole of such a disk */
};
/* Each instance of an app has persistent volumes of its own. The volumes are on the disk
 * of one agent, so the instance always restarts on that agent. */
struct mu_persistent_volume {
    char *container_path;
    uint32_t disk; /* enum mu_disk_type */
    int64_t size_milli;
    int64_t max_size_milli; /* only for MU_DISK_MOUNT; 0: no limit */
    /* Only for MU_DISK_PATH and MU_DISK_MOUNT: constraints on the path of the disk. Their
     * operator is LIKE or UNLIKE. */
    struct mu_constraint *constraints;
    size_t constraint_count;
};

/* Since 0.9. One entry of `expose`: how clients reach a port of the app. */
struct mu_exposed {
    char *port_name; /* NULL: port_index names the port */
    uint32_t port_index;
    uint16_t as, public_port; /* inside the cluster, and on the gateways; 0: none */
    char *host, *path;        /* of HTTP requests to the gateways; NULL: none */
    char *protocol;           /* "tcp" or "http"; NULL: not given */
};

/* Since 0.9. The member `release`: how a deployment of the app ends by itself. */
struct mu_release_policy {
    bool is_set; /* false: the app has no such member, and the rest is zero */
    bool promotes_by_hand, pauses_on_failure;
    uint32_t canaries;
    uint64_t watch_ms, deadline_ms;
};

/* Since 0.10. What follows if a release answers requests worse than the old instances. */
enum mu_traffic_action {
    MU_TRAFFIC_DEFAULT, /* FAIL with canaries, and WARN without */
    MU_TRAFFIC_FAIL,
    MU_TRAFFIC_WARN,
    MU_TRAFFIC_OFF
};

/* Since 0.11. A member of a definition that a plugin owns (fields.h). All of this is
 * stored, so it also holds on a master without the plugin. */
enum mu_field_traits {
    MU_FIELD_RESTARTS = 1u << 0,       /* a change replaces the app's tasks */
    MU_FIELD_OWNS_INSTANCES = 1u << 1, /* `muster apply` leaves `instances` alone */
    MU_FIELD_HARMLESS = 1u << 2,       /* deployers may use it: it gives them no right */
    MU_FIELD_FOR_PODS = 1u << 3,       /* pods may have it too */
};
struct mu_app_field {
    const char *name, *json;               /* the value is compact, with sorted keys */
    uint32_t traits;                       /* enum mu_field_traits */
    uint32_t min_instances, max_instances; /* with MU_FIELD_OWNS_INSTANCES */
};

/* Since 0.11. With KEEP and REPLACE, an app that has no healthy instance still gets
 * traffic, and only a release of a healthy app needs health. */
enum mu_when_unhealthy {
    MU_UNHEALTHY_AS_MARATHON,
    MU_UNHEALTHY_KEEP,   /* no check ends an instance */
    MU_UNHEALTHY_REPLACE /* only an instance that has been healthy */
};
/* Since 0.11. One entry of `dependsOn`. At least one of the two ids is set. */
struct mu_dependency {
    char *app_id; /* one of `dependencies`; NULL: the wait for the job's success */
    char *job_id; /* the job of jobs_before that waits; NULL: the instances wait */
    bool needs_health, is_optional;
    bool restarts; /* the app restarts when that one is replaced */
};

/* Since 0.13. Which digest a command asks for, if the app's image has only a tag. */
enum mu_image_choice {
    MU_IMAGE_KEEP,       /* the scheduler's usual rule */
    MU_IMAGE_FOLLOW_TAG, /* resolve the tag again if the instances are replaced anyway */
    MU_IMAGE_GIVEN       /* the definition's own image_digests */
};

struct mu_app {
    uint32_t refs;
    char *id;  /* absolute path "/a/b" */
    char *cmd; /* NULL: none */
    bool has_args;
    struct mu_strings args;
    char *user;
    struct mu_pairs env, labels;
    uint32_t instances;
    int64_t cpus_milli, mem_milli, disk_milli; /* thousandths of a CPU and of a MiB */
    uint32_t gpus;
    char *executor; /* "" by default */
    struct mu_constraint *constraints;
    size_t constraint_count;
    struct mu_uris fetch;             /* Marathon's `uris` is derived from it */
    uint32_t network_mode;            /* enum mu_app_network */
    struct mu_strings network_names;  /* for MU_APP_NET_CONTAINER */
    struct mu_port_definition *ports; /* for MU_APP_NET_HOST; otherwise empty */
    size_t port_count;
    bool require_ports;
    bool has_container;
    uint32_t container_type; /* enum mu_container_type */
    char *image;             /* NULL: none */
    bool force_pull, privileged;
    struct mu_pairs parameters;
    struct mu_volumes volumes;            /* host volumes */
    struct mu_app_port_mapping *mappings; /* for bridge and container networks */
    size_t mapping_count;
    struct mu_strings dependencies; /* absolute ids */
    struct mu_upgrade_strategy upgrade;
    uint64_t backoff_ms, max_launch_delay_ms;
    uint32_t backoff_factor_milli; /* 1150 = 1.15 */
    bool has_accepted_roles;
    struct mu_strings accepted_roles;
    char *role; /* NULL: the scheduler's role */
    bool has_kill_grace;
    uint64_t kill_grace_ms;
    struct mu_unreachable_strategy unreachable;
    bool kill_oldest_first;
    /* One compact JSON object with sorted keys, or NULL. It holds the members of the
     * app's JSON that Muster stores and returns but does not interpret. */
    char *extra_json;
    /* The scheduler sets these wall-clock times in ms. A request cannot set them. */
    int64_t version_ms, last_scaling_ms, last_config_ms;
    /* since 0.2 */
    struct mu_checks checks; /* in this order: health, readiness, general */
    struct mu_pairs secrets; /* key: a secret's name; value: its source */
    /* The key is an environment variable, the value is the name of the secret that the
     * variable holds. */
    struct mu_pairs secret_env;
    struct mu_limits limits;
    /* since 0.6 */
    struct mu_pod *pod; /* NULL: the app is not a pod */
    /* since 0.7 */
    struct mu_persistent_volume *disks;
    size_t disk_count;
    struct mu_external_volumes externals;
    /* Since 0.9. The values of both lists are names of secrets. The keys are container
     * paths, and "" for the image. In a pod, they are names of volumes and containers. */
    struct mu_pairs secret_volumes, pull_secrets;
    /* For endpoints with other protocols than tcp and udp: name -> "http,grpc". */
    struct mu_pairs endpoint_protocols;
    /* The kinds of the volumes as they were sent: h(ost), p(ersistent), e(xternal) or
     * s(ecret) for each. NULL: sorted by kind, in this order. */
    char *volume_order;
    /* Since 0.9. What a custom `executor` gets in addition to the task's resources. These
     * are the numbers of executorResources in extra_json, or 0 without such an executor.
     */
    int64_t executor_cpus_milli, executor_mem_milli, executor_disk_milli;
    /* Since 0.9, and set by the scheduler. An older version has stored this definition.
     * So the app also runs on agents that cannot enforce its capabilities or seccomp
     * profile. An app without these runs without the restrictions of a deployer's task.
     */
    bool may_run_unconfined;
    /* Since 0.9. A change of these entries restarts no instance. */
    struct mu_exposed *exposed;
    size_t exposed_count;
    /* The next members exist since 0.9. */
    struct mu_files files;
    struct mu_release_policy release;
    bool every_host; /* the scheduler sets `instances` to the number of matching hosts */
    /* Set by the scheduler: source -> version, for each secret that the cluster stores
     * (MU_Q_SECRETS). Other sources are files below the agents' --secrets_dir. */
    struct mu_pairs secret_versions;
    /* `before` of `release`: the jobs that must succeed before a release begins. */
    struct mu_strings jobs_before;
    /* Since 0.10, and set by the scheduler. The keys are those of pull_secrets. A value
     * of image_digests is "sha256:...", which the tasks run in place of the tag, or
     * MU_DIGEST_PENDING. A value of image_warnings is a sentence for users. It says why
     * the image has no digest, or one that may be out of date. */
    struct mu_pairs image_digests, image_warnings;
    /* Since 0.10. is_private: the app is in the private network (network.h). It is false
     * for an app that an older version has stored with a network of that name. */
    bool is_private, has_reachable_from;
    /* Absolute ids of groups and apps, and further names of the app. A change of these
     * two restarts no instance. */
    struct mu_strings reachable_from, aliases;
    struct mu_pairs segments; /* name -> "open" or "internal" */
    /* Since 0.10. Persistent volumes of other apps, on whose host this app runs. The key
     * is a name in the sandbox. The value is the other app's id, a blank, and the
     * container path of its volume. */
    struct mu_pairs borrows;
    /* Public ports of `exposed` that only the gateways' loopback has, as "8000/tcp". */
    struct mu_strings loopback_ports;
    bool holds_only;    /* its instance has volumes, and no task */
    bool fills_volumes; /* an empty volume gets the image's files at its path */
    bool may_finish;    /* an instance whose command ends with 0 is not started again */
    bool may_end_at_start; /* only the deadline of a release judges such ends */
    /* Since 0.10. The member `backup` as JSON, with all defaults. NULL: none. A change
     * restarts no instance. */
    char *backup_json;
    /* Since 0.10: `traffic` of `release`. 0: not given. */
    uint32_t traffic_action, traffic_min_requests, traffic_slow_ms;
    /* Since 0.10. The members of entries of `expose` that struct mu_exposed has no room
     * for. The key is the entry's index in decimal, and the value a JSON object. */
    struct mu_pairs exposed_options;
    /* Since 0.11. A change of these three restarts no instance. */
    bool quick_failover; /* an instance on a silent host is replaced within seconds */
    bool keeps_spread;   /* a surplus ends on the hosts with the most instances */
    /* A successor starts only after the instance is known to have ended. `unreachable`
     * is then disabled, and `upgrade` allows no extra instance. */
    bool never_twice;
    bool docker_stop; /* since 0.11: only the first process gets the stop signal */
    struct mu_app_field *fields; /* since 0.11 */
    size_t field_count;
    /* Since 0.11. No proxy carries the connections of the app's peers, or those to its
     * public ports. A change of these two restarts no instance. */
    bool direct_peers, direct_clients;
    /* Since 0.11. Segments of other groups, sorted, each as "/GROUP/SEGMENT". */
    struct mu_strings shared_networks;
    /* Since 0.11. A change of the next six restarts no instance. */
    struct mu_dependency *depends_on;
    size_t depends_on_count;
    uint32_t when_unhealthy; /* enum mu_when_unhealthy */
    uint32_t max_restarts;   /* after failures, for each instance; needs may_finish */
    bool has_max_restarts;
    bool reruns; /* each `muster apply` starts it again if it has ended */
    /* Since 0.12: `overData` of `release`. A failed release of a Compose service is
     * rolled back even if its new image may have changed the data. */
    bool rolls_back_over_data;
    /* Since 0.12. Container path -> "data" or "temporary". A change restarts nothing. */
    struct mu_pairs anonymous_volumes;
    /* Since 0.12. The defaults of earlier versions that a Compose service keeps. An empty
     * list differs from none. mu_app_same_config() ignores both. */
    struct mu_strings kept_defaults;
    bool has_kept_defaults;
    /* Since 0.12. The settings of a Compose service that were added outside its file,
     * sorted: "backup", and "domain " followed by a host and its path. The scheduler
     * derives the list from each change, unless the given app has sets_owners, which is
     * never stored. Without knows_owners, the list lacks what was added before 0.5.0.
     * mu_app_same_config() ignores all three. */
    struct mu_strings manual_settings;
    bool knows_owners, sets_owners;
    /* Since 0.13. What a Compose file says about this app or job (compose.h), as an owned
     * reference, or NULL. mu_app_same_config() ignores it. */
    const struct mu_compose *compose;
    /* Since 0.13. Options of the command that brings this definition. They are never
     * stored. Unless restores_ms is 0, the app gets the secrets and digests that it had
     * in that version. */
    uint32_t image_choice; /* enum mu_image_choice */
    int64_t restores_ms;
};
/* The tag is not resolved yet, so no task of this version starts. Afterwards the
 * scheduler replaces the definition with a copy that has the same version_ms. */
#define MU_DIGEST_PENDING ""

/* Create an app with one reference and Marathon's defaults: 1 instance, 1 CPU, 128 MiB of
 * memory, host network, upgrade strategy 1/1, and a backoff of 1 s that grows by the
 * factor 1.15 up to 300 s. */
MU_API struct mu_app *mu_app_create(void);
MU_API struct mu_app *mu_app_ref(const struct mu_app *a);
MU_API void mu_app_unref(const struct mu_app *a);
/* Create a deep copy with one reference. The caller may change the copy until the copy is
 * published. */
MU_API struct mu_app *mu_app_clone(const struct mu_app *a);
/* True if the apps differ at most in `instances`, in the three version times, and in the
 * digests of their images. */
MU_API bool mu_app_same_config(const struct mu_app *a, const struct mu_app *b);
MU_API struct mu_port_definition *mu_app_add_port(struct mu_app *a);
MU_API struct mu_app_port_mapping *mu_app_add_mapping(struct mu_app *a);
MU_API struct mu_constraint *mu_app_add_constraint(struct mu_app *a);
/* Since 0.6. Each of these three functions appends a zeroed item and returns it.
 * mu_app_add_container() and mu_app_add_pod_volume() turn the app into a pod. */
MU_API struct mu_pod_container *mu_app_add_container(struct mu_app *a);
MU_API struct mu_pod_volume *mu_app_add_pod_volume(struct mu_app *a);
MU_API struct mu_pod_mount *mu_pod_container_add_mount(struct mu_pod_container *c);
/* Since 0.7. Append a zeroed volume and return it. */
MU_API struct mu_persistent_volume *mu_app_add_disk(struct mu_app *a);
MU_API struct mu_constraint *
mu_persistent_volume_add_constraint(struct mu_persistent_volume *v);
/* Since 0.7. Remove all persistent volumes. */
MU_API void mu_app_clear_disks(struct mu_app *a);
/* Since 0.9. Append a zeroed entry and return it, or remove all entries. */
MU_API struct mu_exposed *mu_app_add_exposed(struct mu_app *a);
MU_API void mu_app_clear_exposed(struct mu_app *a);
/* Since 0.11. Find a field (NULL: none), append a copy of a new one, or remove all. */
MU_API const struct mu_app_field *mu_app_get_field(const struct mu_app *a,
                                                   const char *name);
MU_API void mu_app_add_field(struct mu_app *a, const struct mu_app_field *field);
MU_API void mu_app_clear_fields(struct mu_app *a);
/* Since 0.11. Append a copy of the entry, or remove all entries. */
MU_API void mu_app_add_depends_on(struct mu_app *a, const struct mu_dependency *entry);
MU_API void mu_app_clear_depends_on(struct mu_app *a);
/* Remove all port definitions and port mappings. */
MU_API void mu_app_clear_ports(struct mu_app *a);
MU_API void mu_app_clear_constraints(struct mu_app *a);
/* Since 0.2. Write the members healthChecks, readinessChecks, check, secrets and
 * resourceLimits in Marathon's form. w must be inside the app's JSON object. Empty
 * members are left out. */
MU_API void mu_app_write_parts(struct mu_jw *w, const struct mu_app *a);
/* Since 0.2. Write one element of the array healthChecks. */
MU_API void mu_health_check_write(struct mu_jw *w, const struct mu_check *c);
/* Since 0.6. Write the id of a task's app or pod to out. For example, the result is
 * "/shop/web" for the app's task "shop_web.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11", and
 * also for the pod's container
 * "shop_web.instance-2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11.log". Returns false if task_id
 * has neither form. Tasks of other frameworks may have ids of the same form. */
MU_API bool mu_app_of_task(const char *task_id, char out[MU_APP_ID_MAX]);

MU_EXTERN_C_END
#endif

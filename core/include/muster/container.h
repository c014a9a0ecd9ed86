/* What a task of the type DOCKER means, whichever containerizer runs it. Since 0.14. Each
 * service of a Compose project is such a task.
 *
 * The labels and parameters of a task are Muster's own encoding, and can change. So a
 * containerizer reads the two structs below instead: the description says how to create
 * the container, and the conduct how to treat it later. Muster allocates both, and they
 * can grow. NULL and empty lists mean "not given", so the image or the runtime decides.
 *
 * Every containerizer applies the members that name no ability. An ability in capitals is
 * short for MU_CONTAINERIZER_NAME. */
#ifndef MU_CONTAINER_H
#define MU_CONTAINER_H

#include <muster/kind/containerizer.h>

MU_EXTERN_C_BEGIN

/* A runtime has defaults of its own, so "not given" differs from false and from 0. */
struct mu_given_switch {
    bool is_given, is_on;
};
struct mu_given_number {
    bool is_given;
    int64_t value;
};

enum mu_mount_kind {
    MU_MOUNT_BIND,
    MU_MOUNT_TMPFS, /* TMPFS */
    /* A writable directory that starts with the image's files, and ends with the
     * container. */
    MU_MOUNT_ANONYMOUS,
};

struct mu_mount {
    enum mu_mount_kind kind;
    char *source, *target; /* only a bind has a source, which is a directory or a file */
    bool is_read_only;
    /* Before the start, an empty source gets the files, the owner and the mode that the
     * image has at the target. A source with files never changes. */
    bool is_seeded;
    /* A missing source is an error. Otherwise it becomes a directory. */
    bool is_long_form;
    char *options; /* of `docker run -v` or `--tmpfs`, with commas between them */
    struct mu_given_number tmpfs_bytes, tmpfs_mode;
    /* OPENS_SUBPATHS: the two parts of mu_task_subpath(), or NULL. With is_pinned, the
     * source is the agent's safe place for it. */
    char *volume, *subpath;
    bool is_pinned;
    /* Optional. Names the image for containers/refill.h of muster-containers, which seeds
     * a source again if nobody has changed it. */
    char *refill_image;
};

struct mu_ulimit {
    char *name;         /* "nofile" */
    int64_t soft, hard; /* -1: no limit */
};

struct mu_device {
    char *source, *target;
    char *access; /* some of the letters r, w and m */
};

struct mu_container_limits {
    struct mu_given_number memory_bytes, reserved_bytes;
    struct mu_given_number cpu_shares, cpu_period_us, cpu_quota_us;
    /* LIMITS */
    struct mu_given_number nano_cpus, pids, swappiness;
    struct mu_given_number memory_and_swap_bytes; /* -1: no limit */
};

/* One assignment in the body of the Engine API's call "create container". The path is a
 * chain of names with dots. "+" appends to an array, "$" is the array's last element, and
 * "*" stands for `key`. The later of two assignments wins. */
enum mu_engine_field_type {
    MU_ENGINE_STRING,
    MU_ENGINE_INT,
    MU_ENGINE_BOOL,
    MU_ENGINE_EMPTY_OBJECT,
};
struct mu_engine_field {
    enum mu_engine_field_type type;
    const char *path; /* "HostConfig.PortBindings.*.+.HostPort"; a constant */
    char *key;
    char *text;     /* for a string */
    int64_t number; /* for an integer or a boolean */
};
struct mu_engine_fields {
    struct mu_engine_field *v;
    size_t count, cap;
};

struct mu_container_description {
    uint32_t needs; /* enum mu_containerizer_abilities */
    char *image;    /* with a tag, a digest, or both */

    /* The command is the entrypoint, followed by `args`. A given entrypoint replaces the
     * image's entrypoint and its arguments, and "" removes both. Given `args` replace the
     * image's arguments. */
    char *entrypoint;
    struct mu_strings args;
    /* After the image's variables: "NAME=value", or "NAME" to remove one. The last entry
     * for a name wins. The values can be secrets. */
    struct mu_strings env;
    char *user; /* USER or USER:GROUP, as numbers or as names of the image */
    char *workdir;
    char *stop_signal;                              /* "SIGQUIT", "QUIT" or "3" */
    struct mu_given_switch has_init;                /* INIT */
    struct mu_given_switch has_tty, has_open_stdin; /* TTY */
    /* ATTACH: the command starts only after attach(), with the client's streams. Those
     * follow has_tty and has_open_stdin, even without TTY. */
    bool waits_for_client;

    /* Bind the sandbox here first, because mounts can lie below it. They come in any
     * order, so mount a parent before its children. */
    char *sandbox_directory;
    struct mu_mount *mounts;
    size_t mount_count, mount_cap;
    struct mu_given_switch is_read_only; /* TMPFS: the root file system */
    struct mu_given_number shm_bytes;    /* TMPFS */

    /* "host", "none", or the name of the private network. BRIDGE: "bridge" or "default".
     * ENGINE: any other. */
    char *network;
    bool joins_private_network;    /* PRIVATE_NETWORK */
    struct mu_port_mappings ports; /* BRIDGE */
    char *host_name, *domain_name;
    struct mu_strings extra_hosts; /* "NAME:ADDRESS"; "host-gateway" is the gateway */
    struct mu_strings dns_servers, dns_search, dns_options; /* default: the host's */

    struct mu_container_limits limits;
    struct mu_given_number oom_score; /* LIMITS */
    struct mu_ulimit *ulimits;        /* LIMITS */
    size_t ulimit_count, ulimit_cap;

    /* PRIVILEGES. Without them, a container gets Docker's default capabilities. */
    struct mu_given_switch is_privileged;
    struct mu_strings added_capabilities, dropped_capabilities, added_groups;
    struct mu_strings security_options; /* as given; the next line has their meaning */
    bool no_new_privileges, lacks_seccomp, lacks_apparmor;
    struct mu_device *devices;
    size_t device_count, device_cap;
    struct mu_pairs sysctls;
    char *pid_mode, *ipc_mode, *uts_mode; /* "host" shares the host's namespace */

    /* ENGINE. Without that need, they only describe the container to the engine's other
     * clients. */
    struct mu_engine_fields engine_fields;
    /* A phrase for users that names a setting which needs ENGINE, HOOKS or PARTNERS. */
    char *engine_setting;
    struct mu_strings ignored; /* parameters without any effect */
};

struct mu_dns {
    struct mu_strings nameservers, search, options;
};

/* What the containerizer adds to the task. Only the first two members must be set. */
struct mu_describe_options {
    uint32_t struct_size;
    uint32_t abilities;            /* as abilities() returns them, and ATTACH */
    const char *sandbox_directory; /* default: /mnt/mesos/sandbox */
    const char *container_name;    /* for MESOS_CONTAINER_NAME; default: mesos-ID */
    const char *private_network;   /* its name in the runtime; default: muster */
    /* The runtime has an ordinary network of that name, which the task gets instead. */
    bool avoids_private_network;
    /* Unless the task names or shares one. "": the runtime's default. NULL: an instance
     * with volumes gets a name that stays with them, because programs store it there. */
    const char *host_name;
    /* Fill the zeroed *out with the host's settings for this network, or return false. */
    bool (*find_dns)(const void *arg, const char *network, struct mu_dns *out);
    const void *arg;
    bool omits_name_server; /* the task's network cannot reach the agent's name server */
    bool limits_cpus;       /* the task's cpus are a hard limit too, not only a weight */
    bool limits_swap;
    /* The caller applies the user of the task's command itself. Otherwise the description
     * has it, which can take a lookup among the host's users. */
    bool omits_task_user;
    uint64_t host_memory_bytes; /* for the OOM score; 0: set none */
    unsigned api_version;       /* for `engine_fields`; 141 is 1.41 */
};

/* Call this in can_run() and in launch(). It reads a few small files. MU_E_INVALID: the
 * task is wrong. MU_E_UNSUPPORTED: it needs an ability that the options lack. */
MU_API MU_NODISCARD int mu_container_describe(const struct mu_container_spec *spec,
                                              const struct mu_describe_options *options,
                                              struct mu_container_description **out,
                                              struct mu_error *err);
MU_API void mu_container_description_destroy(struct mu_container_description *d);
/* Set only the CPU and memory limits in *out, for update(). `limits` may be NULL. */
MU_API void mu_container_describe_limits(const struct mu_resources *resources,
                                         const struct mu_limits *limits,
                                         bool limits_cpus,
                                         struct mu_container_limits *out);

/* A program that runs in the container. The hooks of one moment run in order. */
enum mu_hook_moment {
    MU_POST_START, /* the launch waits for it, and fails with it */
    MU_PRE_STOP,   /* before the stop signal */
};
struct mu_hook {
    enum mu_hook_moment moment;
    struct mu_strings args, env;
    char *user, *workdir;
    bool is_privileged;
};

enum mu_namespace { MU_NAMESPACE_NETWORK, MU_NAMESPACE_PID, MU_NAMESPACE_IPC };
#define MU_NAMESPACE_COUNT 3

struct mu_container_conduct {
    char *app_id; /* or the path of a job; NULL: the task is another framework's */
    bool is_service, is_job_run;
    /* SIGTERM of kill() goes only to the first process, as under `docker stop`. */
    bool signals_only_first_process;
    /* Report an exit status only if nothing suggests that the container was stopped from
     * outside Muster, because the status 0 ends the service for good. */
    bool may_finish;
    bool waits_for_client; /* as in the description */
    /* A task of another type gets Docker's seccomp profile and capabilities. */
    bool is_confined;
    /* Optional: the first id of a renamed app, and the instance's number. */
    char *first_app_id;
    struct mu_given_number number;
    /* Optional: the time from SIGTERM to SIGKILL after the task's max_completion_ms. */
    uint64_t limit_grace_ms;

    /* KEEPS_LOGS: the task's own limit for each stream; 0: none. An engine that rotates
     * its own log files was asked for log_files of log_file_bytes; 0: it was not. */
    uint64_t log_max_bytes, log_files, log_file_bytes;

    struct mu_hook *hooks; /* HOOKS */
    size_t hook_count, hook_cap;
    struct mu_given_number kill_after_ms; /* HOOKS: from the stop signal to SIGKILL */

    /* PARTNERS. The container joins namespaces of a running container of the app
     * `partner`, if that container's `shares` name this app. Each name is the last part
     * of an id in the same group. partner_task, if given, chooses the container. */
    char *partner, *partner_task;
    bool joins[MU_NAMESPACE_COUNT];
    struct mu_strings shares[MU_NAMESPACE_COUNT];

    /* ENGINE */
    char *engine_name;                  /* for the container, as soon as it is free */
    struct mu_strings named_containers; /* those that `engine_fields` refer to */
    struct mu_strings required_volumes; /* of the engine, which must not create them */
    /* For a runtime whose images can lack a digest: the ID at the deploy, the time of the
     * app's last change as a decimal number, and the ID that a rollback asks for. */
    char *image_id, *image_since, *earlier_image_id;
};

/* This works for every task, also in recover(), and does no I/O. Both destroy functions
 * accept NULL. */
MU_API struct mu_container_conduct *
mu_container_conduct_create(const struct mu_task_info *task);
MU_API void mu_container_conduct_destroy(struct mu_container_conduct *c);

MU_EXTERN_C_END
#endif

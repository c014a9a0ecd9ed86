/* A task: its description, its states and its status messages.
 *
 * A struct mu_task_info is filled once and never changes afterwards, because several
 * owners share it by reference count. It owns its strings. Optional strings are NULL when
 * they are absent. Call ref and unref on the loop thread only.
 */
#ifndef MU_TASK_H
#define MU_TASK_H

#include <muster/ids.h>
#include <muster/resources.h>

MU_EXTERN_C_BEGIN

/* Each row has a state's name, its number, and whether the state is terminal. The names
 * and numbers are those of Mesos. */
#define MU_TASK_STATES(X)                                                                \
    X(TASK_STARTING, 0, false)                                                           \
    X(TASK_RUNNING, 1, false)                                                            \
    X(TASK_FINISHED, 2, true)                                                            \
    X(TASK_FAILED, 3, true)                                                              \
    X(TASK_KILLED, 4, true)                                                              \
    X(TASK_LOST, 5, true)                                                                \
    X(TASK_STAGING, 6, false)                                                            \
    X(TASK_ERROR, 7, true)                                                               \
    X(TASK_KILLING, 8, false)                                                            \
    X(TASK_DROPPED, 9, true)                                                             \
    X(TASK_UNREACHABLE, 10, false)                                                       \
    X(TASK_GONE, 11, true)                                                               \
    X(TASK_GONE_BY_OPERATOR, 12, true)                                                   \
    X(TASK_UNKNOWN, 13, false)

enum mu_task_state {
#define MU_TASK_ENUM(name, number, terminal) MU_##name = (number),
    MU_TASK_STATES(MU_TASK_ENUM)
#undef MU_TASK_ENUM
        MU_TASK_STATE_COUNT
};

MU_API const char *mu_task_state_name(enum mu_task_state s); /* "TASK_RUNNING" */
/* Returns a negative code if the name is unknown. */
MU_API int mu_task_state_parse(const char *name);
MU_API bool mu_task_state_is_terminal(enum mu_task_state s);
/* True if a task may go directly from one state to the other. */
MU_API bool mu_task_state_can_move(enum mu_task_state from, enum mu_task_state to);

enum mu_status_source {
    MU_SOURCE_MASTER = 0,
    MU_SOURCE_AGENT = 1,
    MU_SOURCE_EXECUTOR = 2
};

/* Free the text in *slot and store a copy of text, or NULL if text is NULL. Use it for
 * the char * members in this file and in app.h. */
MU_API void mu_text_set(char **slot, const char *text);

struct mu_pair {
    char *key, *value;
};
struct mu_pairs { /* in the order in which they were added */
    struct mu_pair *v;
    size_t count, cap;
};
MU_API void mu_pairs_release(struct mu_pairs *p);
/* The old content of dst is freed. */
MU_API void mu_pairs_copy(struct mu_pairs *dst, const struct mu_pairs *src);
/* Append a pair, even if the key exists already. */
MU_API void mu_pairs_add(struct mu_pairs *p, const char *key, const char *value);
/* Replace the value of the key, or append a pair. */
MU_API void mu_pairs_set(struct mu_pairs *p, const char *key, const char *value);
/* The value of the last pair with that key, or NULL. */
MU_API const char *mu_pairs_get(const struct mu_pairs *p, const char *key);
/* True if both have the same pairs, in any order. */
MU_API bool mu_pairs_equal(const struct mu_pairs *a, const struct mu_pairs *b);

struct mu_strings {
    char **v;
    size_t count, cap;
};
MU_API void mu_strings_release(struct mu_strings *s);
MU_API void mu_strings_copy(struct mu_strings *dst, const struct mu_strings *src);
MU_API void mu_strings_add(struct mu_strings *s, const char *text);
MU_API bool mu_strings_equal(const struct mu_strings *a, const struct mu_strings *b);

struct mu_uri {
    /* output_file is a path below the sandbox. If it is NULL, the file is named after the
     * last part of the URI's path. */
    char *uri, *output_file;
    bool extract, executable, cache;
};
struct mu_uris {
    struct mu_uri *v;
    size_t count, cap;
};
MU_API void mu_uris_release(struct mu_uris *u);
MU_API void mu_uris_copy(struct mu_uris *dst, const struct mu_uris *src);
/* Append a URI whose other members are zero. */
MU_API struct mu_uri *mu_uris_add(struct mu_uris *u, const char *uri);
MU_API bool mu_uris_equal(const struct mu_uris *a, const struct mu_uris *b);

struct mu_command {
    bool has_value, shell; /* shell: /bin/sh -c runs the value */
    /* If shell is false, this is the program. NULL: the image's own entrypoint. */
    char *value;
    /* These are used only if shell is false, as in Mesos. For a task without an image,
     * args[0] is argv[0]. A Docker image gets all args as its arguments. */
    struct mu_strings args;
    struct mu_pairs env;
    struct mu_uris uris;
    char *user; /* NULL: the agent chooses */
};

enum mu_container_type {
    MU_CONTAINER_NONE = 0,
    MU_CONTAINER_DOCKER = 1,
    MU_CONTAINER_MESOS = 2
};
enum mu_network_mode {
    MU_NETWORK_HOST = 1,
    MU_NETWORK_BRIDGE = 2,
    MU_NETWORK_NONE = 3,
    MU_NETWORK_USER = 4
};

struct mu_volume {
    char *container_path;
    /* If this is NULL, the agent creates the volume in the sandbox. In a task of a task
     * group, "../../NAME" means the directory NAME that all tasks of the same executor
     * share. */
    char *host_path;
    bool read_only;
};
struct mu_volumes {
    struct mu_volume *v;
    size_t count, cap;
};
MU_API void mu_volumes_release(struct mu_volumes *v);
MU_API void mu_volumes_copy(struct mu_volumes *dst, const struct mu_volumes *src);
MU_API struct mu_volume *mu_volumes_add(struct mu_volumes *v,
                                        const char *container_path,
                                        const char *host_path,
                                        bool read_only);
MU_API bool mu_volumes_equal(const struct mu_volumes *a, const struct mu_volumes *b);

struct mu_port_mapping {
    uint16_t host_port, container_port;
    char protocol[8]; /* "tcp", "udp" */
};
struct mu_port_mappings {
    struct mu_port_mapping *v;
    size_t count, cap;
};
MU_API void mu_port_mappings_release(struct mu_port_mappings *p);
MU_API void mu_port_mappings_copy(struct mu_port_mappings *dst,
                                  const struct mu_port_mappings *src);
/* protocol is "tcp" or "udp". At most 7 bytes are copied. */
MU_API struct mu_port_mapping *mu_port_mappings_add(struct mu_port_mappings *p,
                                                    uint16_t host_port,
                                                    uint16_t container_port,
                                                    const char *protocol);

struct mu_container_info {
    uint32_t type;      /* enum mu_container_type */
    char *image;        /* NULL: a native container without an image */
    uint32_t network;   /* enum mu_network_mode */
    char *network_name; /* for MU_NETWORK_USER */
    char *hostname;
    bool privileged, force_pull;
    struct mu_port_mappings ports;
    struct mu_pairs parameters; /* options of `docker run`, in order; keys may repeat */
    struct mu_volumes volumes;
};

/* ---- checks ---- */

enum mu_check_purpose {
    MU_CHECK_HEALTH = 1, /* an instance that fails it is replaced */
    MU_CHECK_READINESS,  /* a deployment waits until it succeeds once */
    MU_CHECK_GENERAL     /* its result is only reported */
};
enum mu_check_protocol {
    MU_CHECK_HTTP = 1,
    MU_CHECK_HTTPS,
    MU_CHECK_TCP,
    MU_CHECK_COMMAND
};

/* One check of an app or of a task. The task's agent runs it. Optional strings are NULL
 * when they are absent. */
struct mu_check {
    uint32_t purpose, protocol;
    /* True: connect to 127.0.0.1 inside the task's network, as Marathon's MESOS_HTTP,
     * MESOS_HTTPS and MESOS_TCP do. False: connect from outside, like a client of the
     * task. */
    bool is_inside;
    bool is_ipv6;
    bool ignore_1xx; /* HTTP: an informational answer is neither success nor failure */
    /* READINESS: store the status, content type and body of the last answer. */
    bool keep_response;
    /* In an app, the check uses `port` if has_port is true, and the port with the index
     * port_index otherwise. In a task, `port` is always the number to connect to. */
    bool has_port;
    uint16_t port;
    uint32_t port_index;
    char *port_name; /* READINESS of an app: the name of the port */
    char *name;      /* READINESS */
    char *path;      /* HTTP, HTTPS */
    char *command;   /* COMMAND: for /bin/sh -c */
    /* The wait before the first attempt. As in Marathon, the wait applies only to COMMAND
     * checks and to checks with is_inside. All other checks run for the first time within
     * 5 seconds. */
    uint64_t delay_ms;
    uint64_t interval_ms, timeout_ms;
    /* Failures are ignored during this period, which begins at the task's start. The
     * first success ends the period early. */
    uint64_t grace_ms;
    /* For HEALTH checks: the instance is replaced when the number of failures in a row
     * exceeds this value. With 0, the instance is never replaced. */
    uint32_t max_failures;
    uint16_t *statuses; /* HTTP statuses that mean success; if empty, 200 to 399 */
    size_t status_count;
};
struct mu_checks {
    struct mu_check *v;
    size_t count, cap;
};
MU_API void mu_checks_release(struct mu_checks *c);
/* The old content of dst is freed. */
MU_API void mu_checks_copy(struct mu_checks *dst, const struct mu_checks *src);
/* Append a zeroed check and return it. */
MU_API struct mu_check *mu_checks_add(struct mu_checks *c);
MU_API void mu_check_add_status(struct mu_check *c, uint16_t status);
MU_API bool mu_checks_equal(const struct mu_checks *a, const struct mu_checks *b);

/* The latest results of one check of one task. The times are wall-clock times. A time is
 * 0 if that event has not happened yet. */
struct mu_check_result {
    bool is_known;     /* false: no result yet, but `cause` may be set */
    bool is_good;      /* healthy, ready, or succeeded */
    uint32_t failures; /* in a row, without the ignored failures */
    int64_t first_success_ms, last_success_ms, last_failure_ms;
    char *cause; /* of the last failure, such as "connection refused" */
    /* The outcome of the last attempt: the HTTP status, the exit status of a COMMAND
     * check, or 1 if a TCP check could connect. */
    int32_t status;
    char *content_type, *body; /* with keep_response */
};
/* One result for each check of a task, in the same order. Empty when there are no
 * results. */
struct mu_check_results {
    struct mu_check_result *v;
    size_t count, cap;
};
MU_API void mu_check_results_release(struct mu_check_results *r);
MU_API void mu_check_results_copy(struct mu_check_results *dst,
                                  const struct mu_check_results *src);
MU_API struct mu_check_result *mu_check_results_add(struct mu_check_results *r);

/* A value for the members of struct mu_limits. With this value, the task may use more of
 * the resource than it has asked for, up to what the host has. */
#define MU_UNLIMITED (-1)
struct mu_limits { /* 0: as much as the task has asked for */
    int64_t cpus_milli, mem_milli;
};

/* Since 0.5. An executor runs the tasks of a framework on one agent. The numbers are
 * those of Mesos. */
enum mu_executor_type {
    MU_EXECUTOR_GROUP = 1, /* DEFAULT in Mesos: the agent itself runs groups of tasks */
    MU_EXECUTOR_CUSTOM = 2 /* a program of the framework */
};

/* Filled once, never changed afterwards, and shared by reference count, like struct
 * mu_task_info. The core creates this struct, and later ABI versions may append members
 * to it. */
struct mu_executor_info {
    uint32_t refs; /* changed by ref and unref only */
    uint32_t type; /* enum mu_executor_type */
    struct mu_executor_id id;
    struct mu_framework_id framework_id;
    char *name, *source;
    struct mu_resources resources; /* for the executor itself, without its tasks */
    struct mu_command command;     /* for MU_EXECUTOR_CUSTOM */
    struct mu_container_info container;
    struct mu_pairs labels;
    bool has_shutdown_grace;
    uint64_t shutdown_grace_ms; /* from the event SHUTDOWN to SIGKILL */
    /* The ExecutorInfo as the framework sent it, in Mesos' protobuf format. */
    char *wire;
    size_t wire_len;
};

/* Since 0.7. An external volume is on storage outside of the agent. The agent attaches
 * the volume for as long as a task uses it. */
struct mu_external_volume {
    char *container_path;
    bool read_only;
    char *name;              /* names the volume in its storage */
    char *provider;          /* "dvdi", "csi" */
    struct mu_pairs options; /* for the program that attaches it */
    int64_t size_milli;      /* thousandths of a MiB; 0: the storage decides */
    bool is_shared;          /* several tasks may use it at the same time */
};
struct mu_external_volumes {
    struct mu_external_volume *v;
    size_t count, cap;
};
/* Append a zeroed volume and return it. */
MU_API struct mu_external_volume *mu_external_volumes_add(struct mu_external_volumes *v);
MU_API void mu_external_volumes_release(struct mu_external_volumes *v);
/* The old content of dst is freed. */
MU_API void mu_external_volumes_copy(struct mu_external_volumes *dst,
                                     const struct mu_external_volumes *src);
MU_API bool mu_external_volumes_equal(const struct mu_external_volumes *a,
                                      const struct mu_external_volumes *b);

/* Since 0.9. A file that the agent provides for a task. */
enum mu_file_kind {
    /* `source` is in secret_versions, or below --secrets_dir. The task sees a copy. */
    MU_FILE_SECRET = 1,
    /* `source` is a file below --secrets_dir with Docker's config.json, for the pull of
     * the image. The task does not see it. In mu_container_spec, `path` is its absolute
     * path on the host. */
    MU_FILE_PULL_CONFIG = 2,
    MU_FILE_TEXT = 3,   /* `source` is the content */
    MU_FILE_BASE64 = 4, /* `source` is the content in Base64 */
    /* Since 0.11. A read-only directory that has only the later entries below its path.
     * `source` is empty, and the `mode` 0 means 0755. */
    MU_FILE_FOLDER = 5,
    MU_FILE_LINK = 6, /* since 0.11: a symbolic link to `source`, in such a folder */
    /* Since 0.11. No file: `source` is "UID:GID" of the entry before it, which has the
     * same path. */
    MU_FILE_OWNER = 7,
    /* Since 0.12. A read-only directory or file. `source` names it in the image store. */
    MU_FILE_BLOB = 8
};
struct mu_task_file {
    uint32_t kind; /* enum mu_file_kind; it says what `source` means */
    uint32_t mode; /* access rights; 0: 0444 */
    char *path;    /* as the container path of a volume */
    char *source;  /* only mu_files_add() sets it, because copies share it */
};
struct mu_files {
    struct mu_task_file *v;
    size_t count, cap;
};
MU_API struct mu_task_file *
mu_files_add(struct mu_files *f, uint32_t kind, const char *path, const char *source);
MU_API void mu_files_append(struct mu_files *dst, const struct mu_files *src);
MU_API void mu_files_release(struct mu_files *f);

struct mu_task_info {
    uint32_t refs; /* changed by ref and unref only */
    struct mu_task_id id;
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    char *name;
    struct mu_resources resources;
    struct mu_command command;
    struct mu_container_info container;
    struct mu_pairs labels;
    bool has_kill_grace;
    uint64_t kill_grace_ms; /* from SIGTERM to SIGKILL */
    char *discovery_json;   /* DiscoveryInfo as JSON for /state; NULL: none */
    /* since 0.2 */
    struct mu_checks checks;
    /* The key is an environment variable. The value is the file below the agent's
     * --secrets_dir that holds the variable's content. */
    struct mu_pairs secret_env;
    struct mu_limits limits;
    /* since 0.5 */
    /* The role of the offer that the task was launched with. NULL: the framework's
     * role. */
    char *role;
    const struct mu_executor_info *executor; /* NULL: the agent runs the command itself */
    /* The tasks of one group start together and have the same uuid. Empty: no group. */
    struct mu_uuid group;
    uint64_t max_completion_ms; /* end the task after this time; 0: never */
    /* CUSTOM executors get the TaskInfo as the framework sent it, in Mesos' protobuf
     * format. NULL for all other tasks. */
    char *wire;
    size_t wire_len;
    /* since 0.7 */
    struct mu_external_volumes externals;
    /* Since 0.9. A containerizer finds those that the task sees among the volumes. */
    struct mu_files files;
    /* Since 0.9. The members of the framework's TaskInfo that do not take effect, with
     * one line of sentences for each. NULL: none. */
    char *warnings;
    /* Since 0.9, and only in the launch of a containerizer. The directories of the
     * task's persistent volumes, and the copies of its `files`. The containerizer may
     * give them to the task's user. All other absolute host paths keep their owners. */
    struct mu_strings own_volumes;
    /* Since 0.9. The command runs on a terminal, which has this size at the start. 0: the
     * usual size. */
    bool has_terminal;
    uint16_t terminal_rows, terminal_columns;
    /* Since 0.9. Those of own_volumes that other tasks may use at the same time. The
     * agent gives them to no user, and the containerizer must not take them from one. */
    struct mu_strings shared_volumes;
    /* Since 0.9, and only in the launch of a containerizer; NULL: none. The IPv4 address
     * of a name server that takes the place of the host's, and domains for the start of
     * the search list, with blanks between them. */
    char *name_server, *search_domains;
    struct mu_pairs secret_versions; /* since 0.9; as in struct mu_app */
    /* Since 0.9. Persistent volumes of another task on the same agent, which are not
     * among `resources`: container path -> the volume's id. Only a framework in the
     * master's process can ask for them. */
    struct mu_pairs borrowed_volumes;
    /* Since 0.14, and only in the launch of a containerizer: see mu_task_subpath(). */
    struct mu_pairs subpaths;
};

/* Since 0.14. If container.volumes.v[index] mounts a subdirectory or a file of a volume,
 * return the volume's directory (the key) and the path below it. Otherwise NULL. */
static inline const struct mu_pair *mu_task_subpath(const struct mu_task_info *t,
                                                    size_t index)
{
    bool has = index < t->subpaths.count && t->subpaths.v[index].key[0] != '\0';
    return has ? &t->subpaths.v[index] : NULL;
}

/* Create a description with one reference and zeroed members. Fill it, and do not change
 * it after that. unref accepts NULL. */
MU_API struct mu_task_info *mu_task_info_create(void);
MU_API struct mu_task_info *mu_task_info_ref(const struct mu_task_info *t);
MU_API void mu_task_info_unref(const struct mu_task_info *t);
/* Create, ref and unref for executors, with the same rules as for struct mu_task_info.
 * Since 0.5. */
MU_API struct mu_executor_info *mu_executor_info_create(void);
MU_API struct mu_executor_info *mu_executor_info_ref(const struct mu_executor_info *e);
MU_API void mu_executor_info_unref(const struct mu_executor_info *e);

/* Since 0.10: what is known about the end of a task's program. */
enum mu_end {
    MU_END_UNKNOWN, /* it runs, has left no wait status, or an older peer has reported */
    MU_END_KNOWN,   /* there is a wait status */
    /* Like MU_END_KNOWN, and the message says no more than the wait status. Frameworks of
     * Mesos get the sentence of Mesos' command executor or of its Docker executor. */
    MU_END_OF_COMMAND,
    MU_END_OF_CONTAINER
};

struct mu_task_status {
    struct mu_task_id task_id;
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    struct mu_container_id container_id;
    /* Empty if the master created this status. Such a status is not acknowledged. */
    struct mu_uuid uuid;
    /* Since 0.10: enum mu_end, and the status as from waitpid. They fill the gap that
     * alignment leaves behind `uuid`, so the size and all other offsets stay. */
    uint8_t end;
    uint16_t wait_status;
    uint32_t state;  /* enum mu_task_state */
    uint32_t source; /* enum mu_status_source */
    /* A reason of Mesos, such as "REASON_CONTAINER_LAUNCH_FAILED". "": none. */
    char reason[64];
    char message[512]; /* a longer message is cut and ends with "..." */
    int64_t wall_ms;
    bool has_healthy, healthy;
    char ip[46]; /* the container's address; "": unknown */
};

/* Since 0.9. More facts about the container of a task. They hold for all its statuses. */
struct mu_container_context {
    uint32_t pid; /* of the command or the custom executor, on its host; 0: unknown */
    /* The executor's container, if the task has its own container inside of that one. */
    struct mu_container_id parent;
};

MU_EXTERN_C_END
#endif

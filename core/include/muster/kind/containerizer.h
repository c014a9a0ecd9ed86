/* Plugins of the kind "containerizer": they run containers on this host and take them
 * over after the agent restarts.
 *
 * A container continues to run when the agent stops. The agent's journal holds what the
 * agent knows about each container, and `recover` finds out which containers still run.
 * The output of a container always goes to the files stdout and stderr in its sandbox.
 * <muster/container.h> describes the container of a Compose service.
 * The agent may repeat every call. destroy works in every state of a container and may be
 * called again. One instance of the plugin serves one agent, and each container has a
 * label that names this agent. Loop thread only. The plugin calls each callback exactly
 * once, never inside the call that asked for it. */
#ifndef MU_KIND_CONTAINERIZER_H
#define MU_KIND_CONTAINERIZER_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/task.h>

MU_EXTERN_C_BEGIN

/* Describes a container to launch. It is valid during the call only: the plugin takes a
 * reference on task and copies the rest. */
struct mu_container_spec {
    uint32_t struct_size;
    struct mu_container_id id;
    const struct mu_task_info *task;
    /* absolute path on the host; it exists and belongs to the task's user */
    const char *sandbox;
    /* The complete environment without MESOS_SANDBOX. The plugin sets that variable to
     * the path that the container sees. The agent has inserted secrets and stored
     * variables here and into the task's command, so log neither. */
    const struct mu_pairs *env;
    /* The agent's absolute work_dir. The plugin uses this path as a label, to distinguish
     * this agent's containers from those of other agents on the host. With the label, the
     * plugin can find and remove containers that the agent has forgotten. */
    const char *agent_label;
};

/* A container from the agent's journal. Its launch has at least begun, and its end has
 * not been reported. */
struct mu_container_known {
    struct mu_container_spec spec;
    /* True: the launch succeeded before the agent stopped. False: the agent stopped
     * during the launch, so the container may or may not have started. */
    bool launched;
};

/* How a container ended. */
struct mu_container_exit {
    uint32_t struct_size;
    /* false: unknown, because the host has rebooted or the engine has forgotten the
     * container */
    bool has_status;
    int32_t wait_status; /* as from waitpid */
    bool oom;            /* the kernel killed it because it used too much memory */
    bool was_killed;     /* it ended after a call of kill or destroy */
    /* One phrase for users, never NULL: "Memory limit exceeded: ...", "exited with status
     * 1". */
    const char *message;
    /* Since 0.10: MU_END_OF_COMMAND or MU_END_OF_CONTAINER if that applies, or else 0. */
    uint32_t plain_end;
};

struct mu_container_status { /* of a launched container */
    uint32_t struct_size;
    const char *ip; /* "" if unknown, or if the container uses the host's address */
    int64_t pid;    /* on the host; 0: unknown */
    /* the plugin's name for the container, such as a Docker container id; "": none */
    const char *detail;
};

struct mu_container_usage {
    uint32_t struct_size;
    uint64_t cpu_user_us, cpu_system_us;
    uint64_t mem_rss_bytes, mem_limit_bytes; /* 0: no limit known */
    uint32_t processes;
    int64_t cpus_limit_milli;
};

struct mu_containerizer_events {
    /* The last event of each launched or recovered container. The plugin reports it
     * once. */
    void (*exited)(void *arg,
                   const struct mu_container_id *id,
                   const struct mu_container_exit *how);
};

/* Answers a launch. status is 0, or negative with a text for the task's status message.
 * After a failed launch, nothing of the container is left. */
typedef void (*mu_launched_cb)(void *arg,
                               int status,
                               const char *error_text,
                               const struct mu_container_status *container);
typedef void (*mu_status_cb)(void *arg, int status, const char *error_text);
/* digest is "sha256:...", or NULL if the image has none. With status 0, text is "", or
 * says why there is no digest or why it is not from the registry. */
typedef void (*mu_resolved_cb)(void *arg,
                               int status,
                               const char *text,
                               const char *digest);
typedef void (*mu_usage_cb)(void *arg,
                            int status,
                            const struct mu_container_usage *usage);
/* Called once for each known container. If the container runs, is_running is true and
 * `container` is set. Otherwise `how` describes how the container ended. `how` is NULL if
 * the container never started. */
typedef void (*mu_recovered_cb)(void *arg,
                                const struct mu_container_id *id,
                                bool is_running,
                                const struct mu_container_status *container,
                                const struct mu_container_exit *how);

/* ---- exec: another program in a running container ---- */

/* One run of a program. The containerizer owns it. Do not use the pointer after
 * ended(). */
struct mu_exec;

/* Describes a program to run. Valid during the call only. */
struct mu_exec_spec {
    uint32_t struct_size;
    /* Ends with NULL. argv[0] is searched for in the task's PATH. */
    const char *const *argv;
    const struct mu_pairs *env; /* added to the task's environment; NULL: nothing */
    bool has_stdin;             /* false: its stdin is /dev/null */
    /* After this time, all processes of the program get SIGKILL. 0: no limit. */
    uint64_t timeout_ms;
    /* Since 0.4. Run the program on a terminal of its own, with this size. The program is
     * the session leader. All its output is then reported with fd 1. has_stdin must be
     * true. The core adds TERM to env, and ends the input with Ctrl-D. */
    bool has_terminal;
    uint16_t rows, columns;
    /* Since 0.14, and set only for a plugin with MU_CONTAINERIZER_EXEC_OPTIONS. */
    const char *user;    /* as `user` of the container's description; NULL: the task's */
    const char *workdir; /* NULL: the task's */
    /* The program goes on without streams, and ended() follows its start with status 0.
     * The agent passes such a run to no other function. */
    bool detaches;
};
struct mu_exec_exit {
    uint32_t struct_size;
    bool has_status;     /* false: it did not start, or it is unknown how it ended */
    int32_t wait_status; /* as from waitpid */
    bool timed_out;
    /* The container engine did not answer. In that case, this result contains no
     * information about the program or its container. */
    bool engine_failed;
    const char *message; /* one phrase for users, never NULL */
};
/* The struct must stay valid until ended() has run. */
struct mu_exec_events {
    /* A piece of the program's output. fd is 1 or 2. */
    void (*output)(void *arg, int fd, const char *data, size_t len);
    /* The last event. The plugin reports it exactly once, even when the container ends or
     * the agent stops. */
    void (*ended)(void *arg, const struct mu_exec_exit *how);
    /* Optional (NULL). After exec_write has returned -EAGAIN, this event reports that
     * exec_write accepts data again. */
    void (*writable)(void *arg);
};

/* Since 0.9. A connection to the terminal of a container's command. The containerizer
 * owns it. Do not use the pointer after ended() or terminal_close(). */
struct mu_terminal;

/* Since 0.9. The kinds of tasks, for kinds() below. */
enum mu_task_kinds {
    MU_RUNS_COMMANDS = 1u << 0, /* without an image, and not of the type DOCKER */
    MU_RUNS_IMAGES = 1u << 1,   /* with an image, and not of the type DOCKER */
    MU_RUNS_DOCKER = 1u << 2,   /* of the type DOCKER */
    /* Since 0.13. Of the type DOCKER, unless a setting of the task needs a Docker engine,
     * such as a log driver. */
    MU_RUNS_DOCKER_NATIVELY = 1u << 3,
};

/* Since 0.13. What a containerizer can do for its tasks, for abilities() below. No app or
 * job goes to a host whose containerizer lacks an ability that it needs. */
enum mu_containerizer_abilities {
    MU_CONTAINERIZER_EXEC = 1u << 0,            /* COMMAND checks and shells */
    MU_CONTAINERIZER_PRIVATE_NETWORK = 1u << 1, /* see <muster/network.h> */
    /* The others exist since 0.14. The plugin applies the members of <muster/container.h>
     * that name the ability. */
    MU_CONTAINERIZER_TMPFS = 1u << 2,
    MU_CONTAINERIZER_PRIVILEGES = 1u << 3,
    MU_CONTAINERIZER_LIMITS = 1u << 4,
    MU_CONTAINERIZER_INIT = 1u << 5,
    MU_CONTAINERIZER_TTY = 1u << 6,
    MU_CONTAINERIZER_BRIDGE = 1u << 7,
    MU_CONTAINERIZER_HOOKS = 1u << 8,
    MU_CONTAINERIZER_PARTNERS = 1u << 9,
    MU_CONTAINERIZER_ENGINE = 1u << 10,
    /* A plugin has each of these five if it has the method, and need not declare it. */
    MU_CONTAINERIZER_ATTACH = 1u << 11,
    MU_CONTAINERIZER_FIND_PROCESS = 1u << 12,
    MU_CONTAINERIZER_INSPECT = 1u << 13,
    MU_CONTAINERIZER_REHEARSE = 1u << 14,
    MU_CONTAINERIZER_DIRECTORIES = 1u << 15,
    MU_CONTAINERIZER_EXEC_OPTIONS = 1u << 16, /* see struct mu_exec_spec */
    /* The plugin runs a nested container of Mesos' API in its parent's namespaces. */
    MU_CONTAINERIZER_NESTING = 1u << 17,
    /* With the last three, the plugin takes work over from the agent.
     *
     * The plugin follows no link below the volume of a mu_task_subpath(). Otherwise an
     * agent that is root binds the subpath where no task can change it, and gives the
     * plugin that place as the host path. */
    MU_CONTAINERIZER_OPENS_SUBPATHS = 1u << 18,
    /* The plugin limits the files stdout and stderr, and records the times of their
     * lines, as containers/output_limit.h and output_times.h of the package
     * muster-containers describe. */
    MU_CONTAINERIZER_KEEPS_LOGS = 1u << 19,
    /* The plugin lets the user of a task without an image pass the agent's private
     * directories, as containers/private_dirs.h describes. */
    MU_CONTAINERIZER_ADMITS_USERS = 1u << 20,
};

/* Since 0.14. A client's connection to the command of a container. The functions are like
 * exec_write and the three behind it, and get `handle`. Valid until ended(). */
struct mu_attachment {
    void *handle;
    int (*write)(void *handle, const void *data, size_t len);
    /* Disconnect. Kill the command only if it has got a part of its input from a pipe. */
    void (*kill)(void *handle);
    void (*pause)(void *handle, bool is_paused);
    void (*resize)(void *handle, uint16_t rows, uint16_t columns);
};

/* Since 0.14. Where the agent finds the files and processes of a running container. */
struct mu_container_process {
    /* A process on the host whose root directory is the container's. 0: the container has
     * no root directory of its own. */
    int64_t pid;
    /* A text in /proc/PID/cgroup of all the container's processes and of no others, such
     * as the name of its cgroup. It tells them from later processes with the same pid. */
    char cgroup[128];
    /* The pid in the container's status is a supervisor's, which must never pause. */
    bool has_supervisor;
};

/* Since 0.14. A question about an image. It stays valid until inspect_end(). */
struct mu_image_question {
    uint32_t struct_size;
    const char *image;
    /* The text of a config.json of Docker with the project's credentials. NULL: none. */
    const char *docker_config;
    bool may_pull;  /* if the host lacks the image */
    bool must_pull; /* even if the host has it */
};
/* Since 0.14. What an image declares. Valid during the callback. NULL: nothing. */
struct mu_image_facts {
    uint32_t struct_size;
    struct mu_strings volumes;       /* "/data" */
    struct mu_strings exposed_ports; /* "80/tcp" */
    const char *user;
    const char *platform;      /* "linux/amd64" */
    const char *healthcheck;   /* the JSON object "Healthcheck" of its configuration */
    const char *id;            /* "sha256:...", if images can exist without a registry */
    struct mu_strings digests; /* "NAME@sha256:..." */
    bool is_built;             /* on this host, under the name of the question */
};
/* With status 0, `facts` is set. Otherwise `text` is a phrase for users, and status is
 * MU_E_NOT_FOUND (only without may_pull), MU_E_INVALID (the pull has failed),
 * MU_E_UNSUPPORTED (this host runs no images) or MU_E_UNAVAILABLE. */
typedef void (*mu_inspected_cb)(void *arg,
                                int status,
                                const char *text,
                                const struct mu_image_facts *facts);
struct mu_inspection; /* the containerizer owns it */

struct mu_containerizer_ops {
    uint32_t struct_size;
    /* Called once, before start. The plugin uses the functions in `events` to report that
     * a container has ended. */
    void (*listen)(void *instance,
                   const struct mu_containerizer_events *events,
                   void *arg);
    /* Check, without I/O, whether the plugin can run this container. Return 1 if it can,
     * and 0 if the container is of a kind that the plugin does not handle. If the
     * container is of the plugin's kind but cannot run, return a negative code and put
     * the reason into err. */
    int (*can_run)(void *instance,
                   const struct mu_container_spec *spec,
                   struct mu_error *err);
    /* Called once, after start and before any launch. The plugin calls on_each for each
     * of its own containers in `known`, whether the container still runs or not. Then it
     * calls cb. The plugin destroys all other containers with this agent's label. */
    int (*recover)(void *instance,
                   const struct mu_container_known *known,
                   size_t count,
                   mu_recovered_cb on_each,
                   mu_status_cb cb,
                   void *arg,
                   struct mu_error *err);
    int (*launch)(void *instance,
                  const struct mu_container_spec *spec,
                  mu_launched_cb cb,
                  void *arg,
                  struct mu_error *err);
    /* Send a signal to the container's processes. SIGTERM asks the container to stop,
     * with the signal that its image names. That signal must also reach programs that a
     * shell has started, so that they can end properly before destroy. The workers of a
     * program that handles the signal should not get it. -ESRCH: the container has
     * ended. */
    int (*kill)(void *instance,
                const struct mu_container_id *id,
                int signal_number,
                struct mu_error *err);
    /* Stop the container at once, even while its image is being pulled or while it is
     * starting. Remove everything that is left of the container, then call cb. For an
     * unknown id, cb gets 0. */
    void (*destroy)(void *instance,
                    const struct mu_container_id *id,
                    mu_status_cb cb,
                    void *arg);
    /* Optional (NULL): change the container's limits. */
    int (*update)(void *instance,
                  const struct mu_container_id *id,
                  const struct mu_resources *resources,
                  mu_status_cb cb,
                  void *arg,
                  struct mu_error *err);
    int (*usage)(void *instance,
                 const struct mu_container_id *id,
                 mu_usage_cb cb,
                 void *arg,
                 struct mu_error *err);
    /* The next four functions exist since 0.2. Implement all of them or none. exec runs a
     * program in a running container, even in one that an older version of the plugin
     * started. The program runs in the task's namespaces and cgroups, as the task's user,
     * and with the task's environment, working directory and limits. -ESRCH: the
     * container does not run. If exec returns an error, no event follows. */
    int (*exec)(void *instance,
                const struct mu_container_id *id,
                const struct mu_exec_spec *spec,
                const struct mu_exec_events *events,
                void *arg,
                struct mu_exec **out_exec,
                struct mu_error *err);
    /* Write to the program's stdin, at most MU_EXEC_UNREAD_MAX bytes. len 0 ends the
     * input. -EPIPE: the program reads no more. -EAGAIN: more than MU_EXEC_UNREAD_MAX
     * bytes would wait for the program. After -EAGAIN, nothing was accepted, and
     * writable() follows. */
    int (*exec_write)(struct mu_exec *x, const void *data, size_t len);
    /* Send SIGKILL to all processes of the program. ended() follows. If the program has a
     * terminal, this call means that the terminal's user has left. In that case send
     * SIGHUP first, and one second later send SIGKILL to the processes that still run. */
    void (*exec_kill)(struct mu_exec *x);
    /* Pause or continue the program's output. While the output is paused, the plugin does
     * not call output(), and the program waits as soon as the buffers are full. ended()
     * also waits until the output has been delivered. exec_kill or the timeout ends the
     * pause. */
    void (*exec_pause)(struct mu_exec *x, bool is_paused);
    /* Since 0.3, optional (NULL). Report the progress of a launch whose callback has not
     * run yet. Append a text such as "pulling image 'x': 12 MB of 80 MB", and change
     * *out_mark whenever the launch has made progress. The scheduler gives up a launch
     * that makes no progress for too long. -ESRCH: there is nothing to report. */
    int (*progress)(void *instance,
                    const struct mu_container_id *id,
                    uint64_t *out_mark,
                    struct mu_buf *text);
    /* Since 0.4, optional (NULL): change the size of a program's terminal. A plugin that
     * has this function supports terminals for exec: see mu_exec_spec.has_terminal. */
    void (*exec_resize)(struct mu_exec *x, uint16_t rows, uint16_t columns);
    /* Since 0.6, optional (NULL). Remove the images that no container uses, except the
     * images that `excluded` names. If `excluded` is NULL, there are no exceptions. */
    void (*prune_images)(void *instance,
                         const struct mu_strings *excluded,
                         mu_status_cb cb,
                         void *arg);
    /* Since 0.9, optional (NULL: all kinds). Return the kinds of tasks that the plugin
     * can start at this moment (enum mu_task_kinds). Apps are placed only on hosts that
     * can start them. Running tasks are not affected. After start, the agent asks very
     * often and at least once a second, so answer from memory. */
    uint32_t (*kinds)(void *instance);
    /* The next five functions exist since 0.9. Implement all of them or none. A plugin
     * with them gives a task with `has_terminal` a terminal, whose output also goes to
     * the file stdout. terminal_open connects to that terminal. The agent has at most one
     * connection for each container, and closes it before the plugin stops. output() gets
     * what the command writes from now on. ended() says that the connection is over, and
     * has no status. -ESRCH: the container does not run. */
    int (*terminal_open)(void *instance,
                         const struct mu_container_id *id,
                         const struct mu_exec_events *events,
                         void *arg,
                         struct mu_terminal **out_terminal,
                         struct mu_error *err);
    /* Like exec_write, exec_pause and exec_resize. len is never 0. */
    int (*terminal_write)(struct mu_terminal *t, const void *data, size_t len);
    void (*terminal_pause)(struct mu_terminal *t, bool is_paused);
    void (*terminal_resize)(struct mu_terminal *t, uint16_t rows, uint16_t columns);
    /* The command keeps running. No event follows. */
    void (*terminal_close)(struct mu_terminal *t);
    /* Since 0.9, optional (NULL). Get the image as launch would, and start nothing.
     * progress and destroy apply to spec's id until cb has run. */
    int (*prepare)(void *instance,
                   const struct mu_container_spec *spec,
                   mu_status_cb cb,
                   void *arg,
                   struct mu_error *err);
    /* Since 0.10, optional (NULL). Like prepare, but only find the digest that the
     * registry has for the image's tag. If that fails, the host's own image may answer,
     * unless force_pull is set. Tasks then name the image as NAME:TAG@DIGEST. */
    int (*resolve)(void *instance,
                   const struct mu_container_spec *spec,
                   mu_resolved_cb cb,
                   void *arg,
                   struct mu_error *err);
    /* Since 0.13, optional (NULL: the first two abilities). Return the bits of enum
     * mu_containerizer_abilities. Answer from memory, as for kinds(). */
    uint32_t (*abilities)(void *instance);
    /* The methods below exist since 0.14, and are optional (NULL).
     *
     * Connect the client of `compose run` to a container with `waits_for_client`, whose
     * launch has begun. The agent has checked the client. Of `terminal`, only the size
     * counts. ended() with status 0 says only that the output is over. MU_E_NOT_FOUND:
     * the container is not known yet. MU_E_INVALID: it has had a client. */
    int (*attach)(void *instance,
                  const struct mu_container_id *id,
                  const struct mu_exec_spec *terminal,
                  const struct mu_exec_events *events,
                  void *arg,
                  struct mu_attachment *out,
                  struct mu_error *err);
    /* For `compose cp`, and for backups that freeze a task. *out is zeroed. -ESRCH: the
     * container does not run. */
    int (*find_process)(void *instance,
                        const struct mu_container_id *id,
                        struct mu_container_process *out,
                        struct mu_error *err);
    /* Find out what an image declares. The agent calls inspect_end() once, before the
     * plugin stops and never inside cb. If cb has not run by then, it never runs. After
     * an error, which is one of mu_inspected_cb, neither follows. */
    int (*inspect)(void *instance,
                   const struct mu_image_question *question,
                   mu_inspected_cb cb,
                   void *arg,
                   struct mu_inspection **out,
                   struct mu_error *err);
    void (*inspect_end)(struct mu_inspection *inspection);
    /* Optional even with inspect(). Like progress(), for the pull of an inspection. */
    int (*inspect_progress)(const struct mu_inspection *inspection, struct mu_buf *text);
    /* Before volumes move to this host: go as far towards a launch as is possible without
     * starting a process, and leave no container. Otherwise like prepare(). */
    int (*rehearse)(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err);
    /* Append the directories in which the runtime keeps images and containers, so that
     * the agent warns before their disks are full. Answer from memory. */
    void (*directories)(void *instance, struct mu_strings *out);
};
#define MU_EXEC_UNREAD_MAX (1024u * 1024)

MU_EXTERN_C_END
#endif

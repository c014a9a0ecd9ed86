/* One instance of the plugin: the data that its files share.
 *
 * Everything runs on the loop thread, except the work functions of plug_jobs_work().
 * Those functions run on worker threads. They change only data that the loop thread
 * leaves alone meanwhile, such as their own request. The member `nursery` is shared and
 * has a lock. */
#ifndef NAT_INSTANCE_H
#define NAT_INSTANCE_H

#include <limits.h>
#include <sys/types.h>

#include <uv.h>

#include <muster/kind/containerizer.h>
#include <muster/plugin.h>

#include "cgroups/limits.h"
#include "confine/confine.h"
#include "container/machine.h"
#include "kit/jobs.h"
#include "nursery_client.h"
#include "user.h"

#define NAT_BUCKETS 1024u
#define NAT_HELD_MAX 32u
#define NAT_SCRATCH 4096u
#define NAT_METRIC_ROOTS "containerizer/mesos/filesystem/containers_new_rootfs"
#define NAT_METRIC_ROOT_ERRORS "containerizer/mesos/provisioner/remove_container_errors"

struct mu_exec;
struct nat_confinement;
struct nat_container;
struct nat_images;
struct nat_link;
struct nat_networks;
struct nat_recovery;
struct nat_run_client;
struct nat_start;
struct nat_tool;

struct nat_instance {
    const struct mu_host *host;
    uv_loop_t *loop;
    const struct mu_flags *values; /* kept for start() */
    const struct mu_containerizer_events *events;
    void *events_arg;

    char helper[PATH_MAX];
    char image_program[PATH_MAX]; /* muster-image, beside the helper */
    const char *etc_dir; /* has the host's rules for registries; a test changes it */
    char *root;          /* <work_dir>/containers; NULL: not known yet */
    /* True if the agent has no work_dir. In that case, containers end with the agent. */
    bool is_ephemeral;
    bool has_namespaces;
    int with_image; /* the number of containers that have an image */
    char *path;     /* PATH for tasks that set none */
    /* Where a container with an image sees its sandbox. */
    char *sandbox_directory;
    /* HOME of tasks that run as the agent's own user. */
    char home[PLUG_HOME_MAX];
    /* Limits of open files for tasks. If `hard` is 0, tasks keep the limits of the
     * agent. */
    uint64_t descriptors_soft, descriptors_hard;
    struct nat_layout layout;
    /* For containers that started before the agent had a task slice. Zeroed without one.
     */
    struct nat_layout outside_slice;
    struct nat_limit_flags limits;
    struct { /* see nat_containers_protect() */
        struct mu_timer *timer;
        bool is_working, is_stale, has_warned;
        int code;
    } protection;
    struct nat_confine confine;
    struct nat_confinement *confinement; /* NULL: the plugin has not started */
    struct nat_run_client *clients;      /* docker_type/client.c */
    uint64_t destroy_timeout_ms, output_max;
    struct nat_machine_config machine_config;

    struct nat_container *buckets[NAT_BUCKETS]; /* container/container.c */
    struct nat_recovery *recovery;              /* NULL: no recovery is running */
    struct nat_images *images;
    struct nat_ahead *aheads; /* images/ahead.c */
    /* Whether the programs for images are installed, and when to look again. */
    bool has_image_tools;
    bool can_confine; /* the type DOCKER, as of the same look */
    uint64_t look_for_tools_ms;
    struct nat_networks *networks; /* NULL: the plugin has not started */
    struct nat_tool *tools;        /* running programs of tool.h */
    /* Programs that run beside a container's command, such as health checks and
     * shells. */
    struct mu_exec *execs;

    /* connections and processes */
    struct nat_nursery nursery; /* starts supervisors */
    struct {                    /* the queue of container/start.c */
        struct nat_start *first, *last;
        size_t working;
    } starts;
    size_t starting; /* the number of containers in the state NAT_IS_STARTING */
    struct {         /* see hold_start() in container/supervisor.c */
        struct mu_container_id ids[NAT_HELD_MAX];
        size_t count;
        struct mu_timer *timer;
    } held;
    struct nat_link *links;
    /* The read buffer of all links. It is in use only between libuv's alloc callback and
     * the read callback. */
    char scratch[NAT_SCRATCH];
    uv_signal_t child_ended;
    /* Children that have ended or will end soon. See spawn.h. */
    pid_t *unreaped;
    size_t unreaped_count, unreaped_cap;

    struct plug_jobs jobs; /* includes open links, programs and handles */
    bool is_started, is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;

    /* Each kind of warning is logged once at the level WARN. */
    bool has_warned[4];
};

#endif

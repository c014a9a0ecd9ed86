/* One instance of the plugin: the data that its files share. Loop thread. */
#ifndef DKR_INSTANCE_H
#define DKR_INSTANCE_H

#include <muster/kind/containerizer.h>

#include "engine/engine.h"
#include "images/pulls.h"
#include "kit/jobs.h"
#include "settings/spec.h"

struct dkr_container; /* see container/container.h */
struct dkr_stop;
struct dkr_image_gc;

struct dkr_instance {
    const struct mu_host *host;
    char *socket, *sandbox_directory;
    /* --docker_config: the path or the content of a file with credentials. NULL: none. */
    char *docker_config;
    char *dns;           /* --default_container_dns; NULL: none */
    char *images_dir;    /* --docker_engine_images_dir. NULL: find it */
    char *task_slice;    /* --task_slice; NULL: none */
    char *cgroup_parent; /* see container/codec_slice.h */
    uint64_t cgroup_parent_until_ms;
    bool enable_cfs;
    bool has_own_prefix; /* --docker_name_prefix=muster- */
    bool limits_swap;
    bool guards_builds;  /* against the tasks of other groups */
    bool guards_host;    /* against links in volumes */
    bool guards_traefik; /* against the labels of images */
    bool has_traefik_flag;
    struct plug_rlimits rlimits;
    uint64_t output_max; /* --max_sandbox_log_size; 0: no bound */
    /* Whether the engine's logs have a size limit by default. See engine_calls.c. */
    enum { DKR_LOG_UNKNOWN, DKR_LOG_BOUNDED, DKR_LOG_ENDLESS } engine_log;
    struct mu_timer *log_wait; /* runs while containers wait for engine_log */
    struct dkr_engine *engine;
    /* For kinds() in containerizer.c. is_engine_silent: the last ping got no answer. */
    bool is_engine_ready, is_engine_silent;
    uint64_t next_ping_ms; /* UINT64_MAX while a ping is under way */
    struct dkr_images *images;
    struct dkr_image_gc *image_gc;
    struct dkr_ahead *aheads; /* images/ahead.c */
    struct mu_strings dirs;   /* images/dirs.c */
    bool has_asked_dirs;
    struct dkr_self_test *self_test; /* NULL: --no-docker_self_test */

    const struct mu_containerizer_events *events;
    void *events_arg;

    struct dkr_container *containers;
    struct dkr_known_image *known_images; /* container/owner.c */
    /* Delivers events in the next loop iteration, because no callback may run inside a
     * call from the agent. */
    struct mu_timer *wake;
    struct plug_jobs jobs; /* includes the closing of log files */

    struct dkr_stop *stops; /* stop.c: containers that were asked to stop */

    struct mu_exec *execs;      /* exec/driver.c: health checks and shells */
    struct dkr_client *clients; /* container/client.c */
    struct plug_jobs exec_jobs; /* one for each exec, client and engine test */

    /* the recovery, while it is under way */
    size_t recover_left;
    bool is_recovering;
    mu_recovered_cb on_recovered;
    mu_status_cb recovered_cb;
    void *recover_arg;

    /* orphans.c */
    char *agent_label; /* NULL: not known yet */
    /* The agent has named its containers in the recovery, so all other containers with
     * its label are orphans. */
    bool may_sweep;
    struct dkr_call *sweep;
    struct mu_timer *sweep_timer;
    uint64_t sweep_delay_ms;

    bool is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

#endif

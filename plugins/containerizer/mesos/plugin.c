/* Containerizer `mesos`: native containers, as in Mesos' containerizer of the same name.
 * This file has the plugin's descriptor, its flags, and the functions that create, start,
 * stop and destroy it. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cgroups/cgroups.h"
#include "container/container.h"
#include "container/driver.h"
#include "container/machine.h"
#include "containerizer.h"
#include "containers/codec_dns.h"
#include "containers/containerizer_flags.h"
#include "docker_type/client.h"
#include "docker_type/confinement.h"
#include "exec/exec.h"
#include "images/ahead.h"
#include "images/images.h"
#include "images/program_calls.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/program_call.h"
#include "network/networks.h"
#include "spawn.h"
#include "user.h"

#ifndef NAT_LIBEXECDIR
#define NAT_LIBEXECDIR "/usr/local/libexec/muster"
#endif
#define HELPER "muster-container"
#define ADOPT_MS 2000u
#define STOP_MS_MAX 10000u
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static const struct mu_flag flags[] = {
    {"launcher_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "DIR",
     "Directory of the executable muster-container. By default, Muster looks beside its "
     "own executable, and then where it was installed."},
    {"launcher", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "auto", "auto|linux|posix",
     "How native containers are isolated. linux: PID and mount namespaces and cgroups "
     "(needs root). posix: sessions and process groups only, and a mount namespace for a "
     "task with a read-only volume. auto: the best that this host allows."},
    {"cgroups_hierarchy", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "/sys/fs/cgroup", "DIR",
     "Where the cgroups are mounted."},
    {"cgroups_root", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "muster", "NAME",
     "Parent cgroup of the cgroups of native containers. If set, it overrides "
     "--task_slice."},
    PLUG_FLAG_ENABLE_CFS,
    PLUG_FLAG_LIMIT_SWAP,
    PLUG_FLAG_TASK_SLICE,
    PLUG_FLAG_RLIMITS,
    {"cgroups_destroy_timeout", MU_FLAG_DURATION, MU_FLAG_GLOBAL_NAME, "60secs", NULL,
     "How long to wait for a killed native container to exit. After that, its removal "
     "counts as failed."},
    PLUG_FLAG_OUTPUT_MAX,
    PLUG_FLAG_CONTAINER_DNS,
    PLUG_FLAG_SANDBOX_DIRECTORY,
    NAT_CONFINE_FLAGS,
    NAT_IMAGES_FLAGS,
    NAT_NETWORK_FLAGS,
    {0},
};

static bool is_executable(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

/* Look for the helper in this directory. On success, its path is in n->helper. */
static bool try_helper(struct nat_instance *n, const char *dir)
{
    int len = snprintf(n->helper, sizeof(n->helper), "%s/%s", dir, HELPER);
    /* This name is shorter, so it fits if the helper's does. */
    (void)snprintf(n->image_program, sizeof(n->image_program), "%s/" NAT_IMAGE_PROGRAM,
                   dir);
    return len > 0 && (size_t)len < sizeof(n->helper) && is_executable(n->helper);
}

static int
find_helper(struct nat_instance *n, const char *launcher_dir, struct mu_error *err)
{
    if (launcher_dir != NULL) {
        return try_helper(n, launcher_dir)
                   ? 0
                   : mu_fail(err, MU_E_NOT_FOUND,
                             "no executable '%s' in the launcher_dir '%s'", HELPER,
                             launcher_dir);
    }
    /* The helper beside this executable comes first, because it has the same version. */
    mu_auto_free char *own = program_beside("");
    if (own[0] != '\0') {
        own[strlen(own) - 1] = '\0'; /* the slash */
        if (try_helper(n, own)) {
            return 0;
        }
    }
    if (try_helper(n, NAT_LIBEXECDIR)) {
        return 0;
    }
    return mu_fail(err, MU_E_NOT_FOUND,
                   "no executable '%s' beside this one or in '%s': set --launcher_dir",
                   HELPER, NAT_LIBEXECDIR);
}

/* Decide whether to use namespaces, which need privileges. The agent does not know
 * whether its privileges are sufficient until it starts the first supervisor. If they are
 * not, the supervisor runs without namespaces, and the plugin logs a warning. */
static int choose_isolation(struct nat_instance *n,
                            const struct mu_flags *values,
                            struct mu_error *err)
{
    const char *launcher = mu_flags_string(values, "launcher");
    bool is_root = geteuid() == 0;
    if (strcmp(launcher, "posix") == 0) {
        return 0;
    }
    if (strcmp(launcher, "linux") != 0 && strcmp(launcher, "auto") != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "launcher '%s' is not one of auto, linux, posix", launcher);
    }
    if (strcmp(launcher, "linux") == 0 && !is_root) {
        return mu_fail(err, -EPERM, "launcher 'linux' needs root");
    }
    n->has_namespaces = is_root;
    return 0;
}

/* Find the cgroups that this agent may use, and log what is missing. */
static void
find_cgroups(struct nat_instance *n, const struct mu_flags *values, const char *slice)
{
    if (strcmp(mu_flags_string(values, "launcher"), "posix") == 0) {
        /* The operator does not want cgroups. */
        return;
    }
    struct nat_cgroups_config config = {
        .hierarchy = mu_flags_string(values, "cgroups_hierarchy"),
        .root = mu_flags_string(values, "cgroups_root"),
    };
    struct mu_buf missing;
    mu_buf_init(&missing, 1024);
    mu_auto_free char *root_in_slice = NULL;
    if (slice != NULL && !mu_flags_is_set(values, "cgroups_root")) {
        nat_cgroups_detect(&config, &n->outside_slice, &missing);
        mu_buf_clear(&missing);
        /* systemd cannot disable a controller that this level has enabled below it. */
        root_in_slice = plug_format("%s/native", slice);
        config.root_in_slice = root_in_slice;
    }
    nat_cgroups_detect(&config, &n->layout, &missing);
    nat_cgroups_try(&n->layout, &missing);
    if (missing.len > 0 || !n->has_namespaces) {
        n->host->log(
            n->host, MU_WARN, "native containers run with less isolation",
            "missing=%s%s%s",
            n->has_namespaces ? ""
                              : "namespaces and switching users (the agent is not root)",
            n->has_namespaces || missing.len == 0 ? "" : ", ", mu_buf_str(&missing));
    }
    mu_buf_release(&missing);
}

static int create(const struct mu_host *host,
                  const struct mu_flags *values,
                  void **out_instance,
                  struct mu_error *err)
{
    if (host->loop(host) == NULL) {
        return mu_fail(err, -ENOTSUP,
                       "native containers need a libuv event loop, which the simulator "
                       "does not have");
    }
    struct nat_instance *n = plug_alloc(sizeof(*n));
    n->host = host;
    n->jobs.host = host;
    n->loop = host->loop(host);
    /* start() reads the flags about cgroups. */
    n->values = values;
    n->etc_dir = "/etc";
    int rc = find_helper(n, mu_flags_string(values, "launcher_dir"), err);
    if (rc == 0) {
        rc = choose_isolation(n, values, err);
    }
    if (rc == 0) {
        rc = plug_output_max(values, &n->output_max, err);
    }
    if (rc == 0) {
        rc = plug_dns_check(mu_flags_string(values, "default_container_dns"), err);
    }
    const char *sandbox_directory = NULL;
    if (rc == 0) {
        rc = plug_sandbox_directory(values, &sandbox_directory, err);
    }
    if (rc == 0) {
        rc = nat_confine_open(host, values, &n->confine, err);
    }
    if (rc == 0) {
        rc = nat_images_create(n, &n->images, err);
    }
    if (rc < 0) {
        nat_images_destroy(n->images);
        nat_confine_release(&n->confine);
        free(n);
        return rc;
    }
    nat_nursery_init(&n->nursery);
    host->counter_add(host, "containerizer/mesos/container_destroy_errors", 0);
    host->counter_add(host, NAT_METRIC_ROOT_ERRORS, 0);
    host->gauge_set(host, NAT_METRIC_ROOTS, 0);
    /* Exporters ask for this. An image is mounted only in its container's namespace. */
    host->counter_add(host, "containerizer/mesos/provisioner/bind/remove_rootfs_errors",
                      0);
    n->sandbox_directory = plug_strdup(sandbox_directory);
    n->limits.has_quota = mu_flags_bool(values, "cgroups_enable_cfs");
    n->limits.has_swap_limit = mu_flags_bool(values, "cgroups_limit_swap");
    n->destroy_timeout_ms = mu_flags_duration_ms(values, "cgroups_destroy_timeout");
    /* If a supervisor does not end its container in time, a clean-up by force follows. So
     * give the supervisor only half of the time limit for a destroy. */
    uint64_t half_ms = n->destroy_timeout_ms / 2;
    n->machine_config = (struct nat_machine_config){
        .adopt_ms = ADOPT_MS, .stop_ms = half_ms < STOP_MS_MAX ? half_ms : STOP_MS_MAX};
    *out_instance = n;
    return 0;
}

/* As in Mesos, tasks get the agent's PATH and HOME. A service manager may start the agent
 * without them, so there are defaults. */
static void learn_environment(struct nat_instance *n)
{
    const struct mu_host *h = n->host;
    /* NOLINTBEGIN(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv("PATH");
    const char *home = getenv("HOME");
    /* NOLINTEND(concurrency-mt-unsafe) */
    n->path = plug_format("%s", path != NULL && path[0] != '\0' ? path : DEFAULT_PATH);
    if (home != NULL && home[0] != '\0' && strlen(home) < sizeof(n->home)) {
        memcpy(n->home, home, strlen(home) + 1);
    } else {
        plug_user_own_home(n->home);
    }
    if (h->descriptor_limit != NULL) {
        (void)h->descriptor_limit(h, &n->descriptors_soft, &n->descriptors_hard);
    }
}

static void on_child_ended(uv_signal_t *handle, int signal_number)
{
    (void)signal_number;
    nat_reap_all(handle->data);
}

static int start(void *instance, struct mu_error *err)
{
    struct nat_instance *n = instance;
    const char *slice = NULL;
    if (plug_task_slice(n->values, &slice, err) < 0) {
        return MU_E_INVALID;
    }
    const char *work_dir = n->host->work_dir(n->host);
    if (work_dir != NULL) {
        n->root = plug_format("%s/containers", work_dir);
        /* Mode 0700 keeps other users away from the sockets of the supervisors. */
        if (mkdir(n->root, 0700) < 0 && errno != EEXIST) {
            int rc = -errno;
            return mu_fail(err, rc, "make '%s': %s", n->root, mu_strerror(rc));
        }
    }
    n->networks = nat_networks_create(n);
    learn_environment(n);
    find_cgroups(n, n->values, slice);
    n->confinement = nat_confinement_create(n);
    n->look_for_tools_ms = 0;
    const char *obstacle = nat_confinement_obstacle(n->confinement);
    if (obstacle != NULL) {
        n->host->log(n->host, MU_INFO, "native containers cannot run the type DOCKER",
                     "needs=%s", obstacle);
    }
    uv_signal_init(n->loop, &n->child_ended);
    n->child_ended.data = n;
    /* From here on, stop() has to close the signal handle. */
    n->is_started = true;
    int rc = uv_signal_start(&n->child_ended, on_child_ended, SIGCHLD);
    if (rc < 0) {
        return mu_fail(err, rc, "watch for ended processes: %s", mu_strerror(rc));
    }
    /* Waiting for signals must not keep the loop alive. */
    uv_unref((uv_handle_t *)&n->child_ended);
    nat_images_start(n->images);
    return 0;
}

static void on_signal_closed(uv_handle_t *handle)
{
    struct nat_instance *n = handle->data;
    plug_jobs_end(&n->jobs);
}

/* Answer the requests that are still open, so that the agent does not wait for ever. */
static void on_jobs_over(void *arg)
{
    struct nat_instance *n = arg;
    nat_containers_visit(n, nat_report_stopped);
    nat_report_recovery_stopped(n);
    n->stopped_cb(n->stopped_arg);
}

static void stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct nat_instance *n = instance;
    n->is_stopping = true;
    n->stopped_cb = stopped_cb;
    n->stopped_arg = arg;
    n->host->timer_cancel(n->host, n->protection.timer);
    n->protection.timer = NULL;
    nat_clients_stop(n); /* it may signal a supervisor */
    nat_driver_stop(n);
    nat_execs_stop(n);
    nat_networks_stop(n->networks);
    nat_ahead_cancel(n, NULL);
    nat_images_stop(n->images);
    if (n->is_started) {
        plug_jobs_begin(&n->jobs);
        uv_close((uv_handle_t *)&n->child_ended, on_signal_closed);
    }
    /* Worker threads, connections and programs still use the instance. */
    plug_jobs_wait(&n->jobs, on_jobs_over, n);
}

static void destroy(void *instance)
{
    struct nat_instance *n = instance;
    if (n == NULL) {
        return;
    }
    /* The plugin has finished stopping, so no worker thread uses the containers any
     * more. */
    nat_containers_visit(n, nat_container_free);
    nat_nursery_release(&n->nursery);
    nat_confinement_destroy(n->confinement);
    nat_networks_destroy(n->networks);
    nat_images_destroy(n->images);
    free(n->root);
    free(n->path);
    free(n->sandbox_directory);
    nat_confine_release(&n->confine);
    free(n->unreaped);
    free(n);
}

MU_PLUGIN_DEFINE(containerizer_mesos) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_CONTAINERIZER,
    .name = "mesos",
    .version = MU_PLUGIN_VERSION,
    .summary = "native containers: processes in namespaces and cgroups of their own",
    .flags = flags,
    .ops = &nat_ops,
    .create = create,
    .start = start,
    .stop = stop,
    .destroy = destroy,
    .traits = MU_TRAIT_CONFINES | MU_TRAIT_DOCKER_FALLBACK,
};

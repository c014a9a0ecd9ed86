/* Containerizer "docker": runs tasks in containers of a Docker engine, through its HTTP
 * API on a unix socket.
 *
 * This file has the flags, the start and the stop. containerizer.c answers the agent.
 * README.md says which folder does what.
 */
#include <muster/authenticator.h>
#include <muster/kind/containerizer.h>
#include <muster/plugin.h>

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "container/client.h"
#include "container/container.h"
#include "container/driver.h"
#include "container/orphans.h"
#include "container/owner.h"
#include "container/private.h"
#include "containerizer.h"
#include "containers/codec_dns.h"
#include "containers/codec_rlimits.h"
#include "containers/containerizer_flags.h"
#include "containers/docker/text.h"
#include "containers/images/credentials.h"
#include "engine/engine.h"
#include "exec/driver.h"
#include "images/ahead.h"
#include "images/dirs.h"
#include "images/image_gc.h"
#include "images/pulls.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "self_test/run.h"
#include "signals/stop.h"

static const struct mu_flag flags[] = {
    {.name = "docker_socket",
     .type = MU_FLAG_STRING,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "/var/run/docker.sock",
     .value_name = "PATH",
     .help =
         "Unix socket of the Docker engine. The agent also starts without an engine, and "
         "refuses Docker tasks until there is one."},
    {.name = "docker_name_prefix",
     .type = MU_FLAG_STRING,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = DKR_MESOS_PREFIX,
     .value_name = "mesos-|muster-",
     .help =
         "Name prefix for new Docker containers. Use muster- if a Mesos agent runs on "
         "the same host: when that agent starts, it removes containers whose names begin "
         "with mesos-. Running containers stay when you change this flag."},
    {.name = "docker_engine_images_dir",
     .type = MU_FLAG_STRING,
     .bits = MU_FLAG_GLOBAL_NAME,
     .value_name = "PATH",
     .help = "A directory on the disk with the images of the Docker engine. The agent "
             "removes unused images when this disk fills. By default, the agent finds "
             "the directory of the engine or of containerd itself."},
    {.name = "docker_share_builds",
     .type = MU_FLAG_BOOL,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "false",
     .help = "Let all groups run the images that 'muster apply' builds on this host, by "
             "names such as shop-web. In a cluster without authentication, all groups "
             "can always run these images."},
    {.name = "docker_trust_tasks",
     .type = MU_FLAG_BOOL,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "false",
     .help = "Pass volume subdirectories to the Docker engine as plain paths, without "
             "protection against symlinks. A user with the deployer role can then take "
             "over this host. In a cluster without authentication, this flag is always "
             "in effect."},
    {.name = "docker_guard_traefik",
     .type = MU_FLAG_BOOL,
     .bits = MU_FLAG_GLOBAL_NAME,
     .help = "Hide a container from Traefik if its Traefik labels come only from its "
             "image, and not from its definition. Default: true in a cluster with "
             "authentication."},
    {.name = "docker_self_test",
     .type = MU_FLAG_BOOL,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "true",
     .help =
         "Test the engine with a tiny container after the agent or the engine has "
         "started. A failure appears in 'muster status', but does not block tasks. "
         "Without this test, the status does not name a restart of the engine either."},
    PLUG_FLAG_DOCKER_CONFIG,
    PLUG_FLAG_SANDBOX_DIRECTORY,
    PLUG_FLAG_ENABLE_CFS,
    PLUG_FLAG_LIMIT_SWAP,
    PLUG_FLAG_TASK_SLICE,
    PLUG_FLAG_RLIMITS,
    PLUG_FLAG_IMAGE_GC_CONFIG,
    PLUG_FLAG_OUTPUT_MAX,
    PLUG_FLAG_CONTAINER_DNS,
    {0},
};

/* ---- life ---- */

static void on_engine_change(void *arg, bool is_ready, const char *text)
{
    struct dkr_instance *in = arg;
    (void)text;
    in->is_engine_ready = is_ready;
    in->is_engine_silent = false;
    in->host->gauge_set(in->host, "containerizer/docker/engine_available",
                        is_ready ? 1 : 0);
    /* The engine may have restarted with another configuration of its logs. */
    in->engine_log = DKR_LOG_UNKNOWN;
    in->has_asked_dirs = false;
    dkr_image_gc_on_engine_change(in->image_gc);
    dkr_self_test_on_engine_change(in->self_test);
    if (is_ready) {
        /* While the engine was unavailable, a call may have been reported as failed
         * although the engine carried it out. So there may be containers that the agent
         * does not know. */
        dkr_orphans_sweep_soon(in);
    }
}

static int check_flag(const char *name, const char *value, struct mu_error *err)
{
    if (value == NULL || value[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "--%s: '%s' is not an absolute path", name,
                       value == NULL ? "" : value);
    }
    return 0;
}

static void dkr_destroy(void *instance);

static int dkr_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    const char *socket = mu_flags_string(values, "docker_socket");
    const char *sandbox_directory = NULL;
    const char *config = mu_flags_string(values, "docker_config");
    const char *images_dir = mu_flags_string(values, "docker_engine_images_dir");
    int rc = 0;

    if (host->loop(host) == NULL) {
        /* exec/attach.c uses libuv itself. */
        return mu_fail(err, -ENOTSUP, "docker needs a real event loop");
    }
    if (socket != NULL && dkr_starts_with(socket, "unix://")) {
        /* Docker's own tools write the socket in this form. */
        socket += strlen("unix://");
    }
    if ((rc = check_flag("docker_socket", socket, err)) < 0 ||
        (rc = plug_sandbox_directory(values, &sandbox_directory, err)) < 0) {
        return rc;
    }
    if (images_dir != NULL &&
        (rc = check_flag("docker_engine_images_dir", images_dir, err)) < 0) {
        return rc;
    }
    if (config != NULL && (rc = plug_credentials_check_flag(config, err)) < 0) {
        return mu_wrap(err, rc, "--docker_config");
    }
    const char *prefix = mu_flags_string(values, "docker_name_prefix");
    /* The recovery finds containers by their names, so it must know all prefixes. */
    if (!dkr_equal(prefix, DKR_MESOS_PREFIX) && !dkr_equal(prefix, DKR_OWN_PREFIX)) {
        return mu_fail(err, MU_E_INVALID,
                       "--docker_name_prefix: '%s' is neither '" DKR_MESOS_PREFIX
                       "' nor '" DKR_OWN_PREFIX "'",
                       prefix == NULL ? "" : prefix);
    }
    uint64_t output_max = 0;
    const char *slice = NULL;
    struct plug_rlimits rlimits;
    const char *dns = mu_flags_string(values, "default_container_dns");
    if ((rc = plug_output_max(values, &output_max, err)) < 0 ||
        (rc = plug_rlimits_of_flag(values, &rlimits, err)) < 0 ||
        (rc = plug_task_slice(values, &slice, err)) < 0 ||
        (rc = plug_dns_check(dns, err)) < 0) {
        return rc;
    }
    struct dkr_instance *in = plug_alloc(sizeof(*in));
    in->host = host;
    in->jobs.host = in->exec_jobs.host = host;
    in->task_slice = plug_strdup(slice);
    in->dns = plug_strdup(dns);
    in->docker_config = plug_strdup(config);
    in->socket = plug_strdup(socket);
    in->images_dir = plug_strdup(images_dir);
    in->sandbox_directory = plug_strdup(sandbox_directory);
    in->output_max = output_max;
    in->rlimits = rlimits;
    in->guards_builds = !mu_flags_bool(values, "docker_share_builds");
    in->guards_host = !mu_flags_bool(values, "docker_trust_tasks");
    in->has_traefik_flag = mu_flags_is_set(values, "docker_guard_traefik");
    in->guards_traefik =
        in->has_traefik_flag && mu_flags_bool(values, "docker_guard_traefik");
    in->limits_swap = mu_flags_bool(values, "cgroups_limit_swap");
    in->has_own_prefix = dkr_equal(prefix, DKR_OWN_PREFIX);
    in->enable_cfs = mu_flags_bool(values, "cgroups_enable_cfs");
    in->engine = dkr_engine_create(host, socket, on_engine_change, in);
    in->images = dkr_images_create(host, in->engine);
    rc = dkr_image_gc_create(in, mu_flags_string(values, "image_gc_config"),
                             &in->image_gc, err);
    if (rc < 0) {
        dkr_destroy(in);
        return rc;
    }
    if (mu_flags_bool(values, "docker_self_test")) {
        in->self_test = dkr_self_test_create(in);
    }
    dkr_images_sync_with(in->images, in);
    dkr_images_on_new(in->images, dkr_image_gc_on_pulled, in->image_gc);
    *out_instance = in;
    return 0;
}

/* Roles exist only where agents must sign in. The agent of `muster local` needs no
 * credential for that, but its process has the closed gate. */
static bool may_have_roles(const struct mu_host *host)
{
    void *unused;
    return (host->member_authorization != NULL &&
            host->member_authorization(host) != NULL) ||
           (host->find_interface != NULL &&
            host->find_interface(host, MU_GATE_INTERFACE, &unused) != NULL);
}

static int dkr_start(void *instance, struct mu_error *err)
{
    struct dkr_instance *in = instance;
    (void)err;
    in->guards_builds = in->guards_builds && may_have_roles(in->host);
    in->guards_host = in->guards_host && may_have_roles(in->host);
    if (!in->has_traefik_flag) {
        in->guards_traefik = may_have_roles(in->host);
    }
    /* The engine may be unavailable. That is not an error: the agent refuses Docker tasks
     * until the engine answers. */
    dkr_engine_start(in->engine);
    return 0;
}

static void on_engine_stopped(void *arg)
{
    struct dkr_instance *in = arg;
    /* Worker threads may still write the output of containers. */
    plug_jobs_wait(&in->jobs, in->stopped_cb, in->stopped_arg);
}

static void on_execs_stopped(void *arg)
{
    struct dkr_instance *in = arg;
    dkr_engine_stop(in->engine, on_engine_stopped, in);
}

static void dkr_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct dkr_instance *in = instance;

    in->is_stopping = true;
    in->stopped_cb = stopped_cb;
    in->stopped_arg = arg;
    /* First stop everything that begins new calls. */
    dkr_orphans_stop(in);
    dkr_image_gc_stop(in->image_gc);
    dkr_ahead_cancel(in, NULL);
    dkr_self_test_stop(in->self_test);
    dkr_stops_end(in);
    dkr_containers_stop(in);
    dkr_clients_stop(in);
    dkr_report_recovery_over(in, -ECANCELED, "stopping");
    /* The engine's client stops last, because it is needed to end the programs that run
     * beside tasks (health checks and shells). */
    dkr_execs_stop(in, on_execs_stopped, in);
}

static void dkr_destroy(void *instance)
{
    struct dkr_instance *in = instance;
    if (in != NULL) {
        dkr_image_gc_destroy(in->image_gc);
        assert(in->containers == NULL && in->execs == NULL && in->jobs.count == 0);
        dkr_self_test_destroy(in->self_test);
        dkr_images_destroy(in->images);
        dkr_engine_destroy(in->engine);
        dkr_owner_forget_images(in);
        free(in->agent_label);
        free(in->socket);
        free(in->images_dir);
        mu_strings_release(&in->dirs);
        free(in->docker_config);
        free(in->dns);
        free(in->task_slice);
        free(in->cgroup_parent);
        free(in->sandbox_directory);
        free(in);
    }
}

static const struct mu_interface dkr_offers[] = {
    {PLUG_ENGINE_NETWORK_INTERFACE, &dkr_private_engine_calls},
    {PLUG_ENGINE_TEST_INTERFACE, &dkr_self_test_calls},
    {0}};

MU_PLUGIN_DEFINE(containerizer_docker) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_CONTAINERIZER,
    .name = "docker",
    .version = MU_PLUGIN_VERSION,
    .summary = "containers of a Docker engine",
    .flags = flags,
    .ops = &dkr_ops,
    .create = dkr_create,
    .start = dkr_start,
    .stop = dkr_stop,
    .destroy = dkr_destroy,
    .interfaces = dkr_offers,
    .traits = MU_TRAIT_ONE_TYPE,
};

/* The extension `floating`: its flag, its life and its interfaces. See README.md. */
#include <muster/kind/extension.h>

#include "agent/driver.h"
#include "interfaces/floating.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "leader/codec_routes.h"
#include "leader/views.h"

#include "extension_floating_openapi.h" /* NOLINT(include): the build makes it */

struct floating {
    struct plug_jobs jobs;
    struct plug_routes routes;
    char *program;
    struct flo_leader leader; /* it stays empty unless this process leads */
    struct flo_agent *agent;  /* NULL: this process has none */
};

static const struct mu_flag floating_flags[] = {
    {"program", MU_FLAG_STRING, 0, "/etc/muster/move-address", "FILE",
     "For agents: the script that asks your provider to route a floating IP from 'muster "
     "address add --provider' to this host. It runs as root, and receives the IP and the "
     "host's name."},
    {0},
};

static int floating_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    const char *program = mu_flags_string(values, "program");
    if (program == NULL || program[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "--floating_program must be an absolute path");
    }
    struct floating *f = PLUG_NEW(struct floating);
    f->jobs.host = f->leader.host = host;
    f->program = plug_strdup(program);
    *out_instance = f;
    return 0;
}

static void floating_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct floating *f = instance;
    f->leader.core = core;
    plug_routes_init(&f->routes, f->jobs.host, core, roles);
    plug_openapi_add(f->jobs.host, "floating", openapi_part);
    if ((roles & MU_ROLE_AGENT) != 0) {
        f->agent =
            flo_agent_create(core, &f->jobs, f->program, (roles & MU_ROLE_MASTER) != 0);
    }
}

static int floating_start(void *instance, struct mu_error *err)
{
    struct floating *f = instance;
    int rc = flo_routes_add(&f->leader, &f->routes, err);
    if (rc == 0 && (f->routes.roles & MU_ROLE_MASTER) != 0) {
        rc = flo_leader_start(&f->leader, err);
    }
    return rc == 0 && f->agent != NULL ? flo_agent_start(f->agent, &f->routes, err) : rc;
}

static void floating_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct floating *f = instance;
    plug_routes_stop(&f->routes);
    flo_leader_stop(&f->leader);
    if (f->agent != NULL) {
        flo_agent_stop(f->agent);
    }
    plug_jobs_wait(&f->jobs, stopped_cb, arg);
}

static void floating_destroy(void *instance)
{
    struct floating *f = instance;
    plug_routes_release(&f->routes);
    flo_agent_destroy(f->agent);
    free(f->program);
    free(f);
}

/* ---- interfaces ---- */

static const struct flo_leader *leader_of(void *instance)
{
    return &((const struct floating *)instance)->leader;
}

static void floating_problems(void *instance, const struct mu_problem_reader *reader)
{
    flo_views_problems(leader_of(instance), reader);
}

static void floating_write_addresses(void *instance, struct mu_jw *w)
{
    if (leader_of(instance)->plan.count > 0) {
        flo_views_write(leader_of(instance), w);
    }
}

static void floating_write_wait(void *instance, const char *agent_id, struct mu_jw *w)
{
    flo_views_write_wait(leader_of(instance), agent_id, w);
}

static const struct mu_api_ops floating_ops = {sizeof(floating_ops), floating_attach};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      floating_problems};
static const struct plug_floating_calls view_calls = {
    sizeof(view_calls), floating_write_addresses, floating_write_wait};
static const struct mu_interface floating_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls}, {PLUG_FLOATING_INTERFACE, &view_calls}, {0}};

MU_PLUGIN_DEFINE(extension_floating) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "floating",
    .version = MU_PLUGIN_VERSION,
    .summary = "floating IPs with keepalived, and the health endpoint of gateways",
    .flags = floating_flags,
    .ops = &floating_ops,
    .create = floating_create,
    .start = floating_start,
    .stop = floating_stop,
    .destroy = floating_destroy,
    .interfaces = floating_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
};

/* The extension `approvals` lets deployers use single settings. See README.md. */
#include <muster/kind/extension.h>
#include <muster/store.h>

#include "codec_routes.h"
#include "kit/alloc.h"
#include "kit/openapi.h"

#include "extension_approvals_openapi.h" /* NOLINT(include): the build makes it */

static int approvals_create(const struct mu_host *host,
                            const struct mu_flags *values,
                            void **out_instance,
                            struct mu_error *err)
{
    (void)values, (void)err;
    struct approvals *a = *out_instance = PLUG_NEW(struct approvals);
    a->host = a->jobs.host = host;
    return 0;
}

static void approvals_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct approvals *a = instance;
    a->core = core;
    plug_routes_init(&a->routes, a->host, core, roles);
    plug_openapi_add(a->host, "approvals", openapi_part);
}

static int approvals_start(void *instance, struct mu_error *err)
{
    int rc = apv_routes_add(instance, err);
    return rc < 0 ? rc : apv_book_open(instance, err);
}

static void approvals_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct approvals *a = instance;
    plug_routes_stop(&a->routes);
    plug_records_close(&a->records);
    plug_jobs_wait(&a->jobs, stopped_cb, arg);
}

static void approvals_destroy(void *instance)
{
    struct approvals *a = instance;
    plug_routes_release(&a->routes);
    free(a);
}

static const struct mu_api_ops approvals_ops = {sizeof(approvals_ops), approvals_attach};
static const struct plug_approval_calls approval_calls = {sizeof(approval_calls),
                                                          apv_find};
static const struct mu_interface approvals_offers[] = {
    {PLUG_APPROVALS_INTERFACE, &approval_calls}, {0}};
static const struct mu_need approvals_needs[] = {{MU_STORE_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_approvals) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "approvals",
    .version = MU_PLUGIN_VERSION,
    .summary =
        "settings that administrators have approved for the deployers of a service",
    .ops = &approvals_ops,
    .create = approvals_create,
    .start = approvals_start,
    .stop = approvals_stop,
    .destroy = approvals_destroy,
    .interfaces = approvals_offers,
    .roles = MU_ROLE_MASTER,
    .needs = approvals_needs,
};

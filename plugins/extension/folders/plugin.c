/* The extension `folders`: a writable bind mount gets the files of its release. See
 * README.md. */
#include <muster/kind/extension.h>

#include "agent.h"
#include "interfaces/folders.h"
#include "kit/openapi.h"
#include "leader.h"

#include "extension_folders_openapi.h" /* NOLINT(include): the build makes it */

struct folders {
    uint32_t roles;
    struct plug_routes routes;
    struct fld_leader leader;
    struct fld_agent agent;
};

static bool prepare_folders(void *instance,
                            const struct mu_task_info *task,
                            const struct mu_strings *directories,
                            plug_folders_cb cb,
                            void *arg)
{
    return fld_agent_prepare(&((struct folders *)instance)->agent, task, directories, cb,
                             arg);
}

static int folders_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    (void)values;
    (void)err;
    struct folders *f = MU_NEW(struct folders);
    f->leader.host = f->agent.host = f->agent.jobs.host = host;
    *out_instance = f;
    return 0;
}

static void folders_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct folders *f = instance;
    f->roles = roles;
    f->leader.core = f->agent.core = core;
    plug_routes_init(&f->routes, f->leader.host, core, roles);
    plug_openapi_add(f->leader.host, "folders", openapi_part);
}

static int folders_start(void *instance, struct mu_error *err)
{
    struct folders *f = instance;
    bool has_scheduler = (f->roles & MU_ROLE_SCHEDULER) != 0;
    int rc = has_scheduler ? fld_leader_add_routes(&f->leader, &f->routes, err) : 0;
    if (rc == 0 && (f->roles & MU_ROLE_AGENT) != 0) {
        rc = fld_agent_start(&f->agent, &f->routes, err);
    }
    if (rc == 0 && has_scheduler) {
        fld_leader_start(&f->leader);
    }
    return rc;
}

static void folders_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct folders *f = instance;
    plug_routes_stop(&f->routes);
    fld_leader_stop(&f->leader);
    fld_agent_stop(&f->agent, stopped_cb, arg);
}

static void folders_destroy(void *instance)
{
    struct folders *f = instance;
    plug_routes_release(&f->routes);
    fld_agent_release(&f->agent);
    free(f);
}

static const struct mu_api_ops folders_ops = {sizeof(folders_ops), folders_attach};
static const struct plug_folder_calls folder_calls = {sizeof(folder_calls),
                                                      prepare_folders};
static const struct mu_interface folders_offers[] = {
    {PLUG_FOLDERS_INTERFACE, &folder_calls}, {0}};
static const struct mu_need folders_needs[] = {
    {MU_APP_SCHEDULER_INTERFACE, MU_ROLE_MASTER}, {0}};

MU_PLUGIN_DEFINE(extension_folders) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "folders",
    .version = MU_PLUGIN_VERSION,
    .summary =
        "gives a Compose project's writable bind mounts the files of their release",
    .ops = &folders_ops,
    .create = folders_create,
    .start = folders_start,
    .stop = folders_stop,
    .destroy = folders_destroy,
    .interfaces = folders_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
    .needs = folders_needs,
};

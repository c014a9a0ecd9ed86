/* The extension `file_access`: sandboxes and logs for api plugins. See README.md. */
#include <muster/file_access.h>
#include <muster/kind/extension.h>

#include "base/alloc.h"
#include "files.h"
#include "kit/no_work.h"

static int access_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out_instance,
                         struct mu_error *err)
{
    (void)values;
    (void)err;
    *out_instance = mu_xmemdup(&(struct files){.host = host}, sizeof(struct files));
    return 0;
}

static void access_set_log_file(void *instance, const char *path)
{
    struct files *files = instance;
    files->log_file = path;
}

static void access_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct files *files = instance;
    (void)roles;
    files->core = core;
}

/* Requests belong to their callers, and the core waits for the workers. */
static void access_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct files *files = instance;
    (void)files->host->timer_start(files->host, 0, stopped_cb, arg);
}

static const struct mu_file_access_interface access_table = {
    .struct_size = sizeof(access_table),
    .set_log_file = access_set_log_file,
    .open = files_open,
    .next = files_next,
    .close = files_close,
    .roots = files_roots,
};
static const struct mu_interface access_offers[] = {{"file_access", &access_table}, {0}};
static const struct mu_api_ops access_ops = {.struct_size = sizeof(access_ops),
                                             .attach = access_attach};

MU_PLUGIN_DEFINE(extension_file_access) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "file_access",
    .version = MU_PLUGIN_VERSION,
    .summary = "lets users read sandboxes and the log",
    .ops = &access_ops,
    .create = access_create,
    .start = plug_start_nothing,
    .stop = access_stop,
    .destroy = free,
    .interfaces = access_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER | MU_ROLE_AGENT,
};

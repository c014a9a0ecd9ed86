/* See registry_view.h. */
#include "process/registry_view.h"

#include <muster/json_writer.h>
#include <muster/kind/registry.h>

#include "base/alloc.h"
#include "process/backup_setup.h"

#define DETAILS_MAX (1024u * 1024)

static void registry_explain(const struct runtime_plugin *registry,
                             const char *store,
                             struct mu_buf *out)
{
    const struct mu_registry_ops *ops = registry->plugin->ops;
    if (MU_HAS(struct mu_registry_ops, ops, explain) && ops->explain != NULL) {
        ops->explain(registry->instance, store, out);
    }
}

void registry_explain_master(void *runtime, struct mu_buf *out)
{
    const struct runtime *rt = runtime;
    registry_explain(rt->registry, "master", out);
    backup_setup_explain(rt->backup, out);
}

void registry_explain_framework(const struct runtime *rt,
                                const char *store,
                                struct mu_buf *out)
{
    registry_explain(rt->app_registry, store, out);
    backup_setup_explain(rt->backup, out);
}

static void
describe(const struct runtime_plugin *registry, const char *store, struct mu_buf *out)
{
    const struct mu_registry_ops *ops = registry->plugin->ops;
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "plugin", registry->plugin->name);
    if (MU_HAS(struct mu_registry_ops, ops, describe) && ops->describe != NULL) {
        ops->describe(registry->instance, store, &w);
    }
    mu_jw_object_end(&w);
}

void registry_row(const struct runtime_plugin *registry,
                  const char *store,
                  mu_row_cb cb,
                  void *arg)
{
    MU_AUTO_BUF(why, REGISTRY_WHY_MAX);
    MU_AUTO_BUF(details, DETAILS_MAX);
    registry_explain(registry, store, &why);
    describe(registry, store, &details);
    const struct mu_registry_row row = {
        .store = store,
        .plugin = registry->plugin->name,
        .waiting_for = why.len > 0 ? mu_buf_str(&why) : NULL,
        /* Details that do not fit would be cut in the middle, which is not valid JSON. */
        .details = mu_buf_ok(&details) ? mu_buf_str(&details) : "{}",
        .details_len = mu_buf_ok(&details) ? details.len : 2,
    };
    cb(arg, &row);
}

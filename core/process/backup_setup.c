/* See backup_setup.h. */
#include "process/backup_setup.h"

#include <assert.h>
#include <string.h>

#include <muster/json_writer.h>

#include "base/alloc.h"
#include "election/driver/candidate.h"
#include "election/driver/roster.h"
#include "flags/defaults.h"
#include "flags/flags.h"
#include "host/host.h"
#include "interfaces/app_registry.h"
#include "journal/journal_file.h"
#include "loader/loader.h"
#include "master/driver/master_driver.h"
#include "process/core_calls.h"
#include "process/roles.h"
#include "store/registry_store.h"
#include "store/warden.h"
#include "system/turns.h"

struct backup_setup {
    struct runtime *rt;
    const struct role_drivers *drivers;
    struct warden *warden;
    /* The search that is running: */
    const char *store;
    size_t other; /* index into `plugin_defaults.placed` */
    const struct mu_registry_ops *ops;
    void *search; /* NULL: the plugin owes no answer */
    bool has_state;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static bool is_for_master(const struct backup_setup *b)
{
    return strcmp(b->store, backup_store_name(BACKUP_MASTER)) == 0;
}

/* ---- the search in other registries ---- */

static void on_key(void *arg, const char *key)
{
    struct backup_setup *b = arg;
    b->has_state = b->has_state || backup_is_setting(b->store, key);
}

/* Return true if the result for the current registry has ended the search. A registry
 * that cannot be read counts as one with state. */
static bool report(struct backup_setup *b, int status, const char *text)
{
    if (!b->has_state && status >= 0) {
        return false;
    }
    const char *name = plugin_defaults.placed[b->other].name,
               *flag = plugin_defaults.placed[b->other].flag;
    const char *what = is_for_master(b) ? "quotas or other settings" : b->store;
    mu_auto_free char *found =
        b->has_state
            ? mu_xasprintf("the registry %s has %s at the same --%s", name, what, flag)
            : mu_xasprintf("the registry %s may have %s at the same --%s (%s)", name,
                           what, flag, text);
    warden_searched(b->warden, found);
    return true;
}

/* NULL if that registry is the store's own, has no place, or is not installed. */
static const struct mu_registry_ops *load_other(const struct backup_setup *b)
{
    const char *name = plugin_defaults.placed[b->other].name;
    const char *place =
        mu_flags_string(b->rt->options->flags, plugin_defaults.placed[b->other].flag);
    const struct mu_plugin *plugin = NULL;
    const struct runtime_plugin *own =
        is_for_master(b) ? b->rt->registry : b->rt->app_registry;
    struct mu_error err;
    if (strcmp(own->plugin->name, name) == 0 || place == NULL || place[0] == '\0' ||
        loader_open(b->rt->loader, MU_KIND_REGISTRY, name, &plugin, &err) < 0) {
        return NULL;
    }
    const struct mu_registry_ops *ops = plugin->ops;
    return ops->search != NULL ? ops : NULL;
}

static void on_search_done(void *arg, int status, const char *text);

static void search_on(struct backup_setup *b)
{
    const struct mu_registry_search what = {
        .struct_size = sizeof(what),
        .host = b->rt->host,
        .store = b->store,
        .zk_url = mu_flags_string(b->rt->options->flags, plugin_defaults.service.flag),
        .arg = b,
        .on_key = on_key,
        .done = on_search_done,
        .journal_read = journal_read,
        .zk_tls = flags_text(b->rt->flags, "zk_tls"),
        .zk_sasl = flags_text(b->rt->flags, "zk_sasl"),
    };
    for (; b->other < MU_COUNT_OF(plugin_defaults.placed); b->other++) {
        struct mu_error err = {0};
        b->ops = load_other(b);
        int rc = b->ops != NULL ? b->ops->search(&what, &b->search, &err) : 0;
        if (rc == 1 || report(b, rc, err.text)) {
            return;
        }
    }
    void *plugin;
    const struct plug_former_state_calls *former =
        b->rt->host->find_interface(b->rt->host, PLUG_FORMER_STATE_INTERFACE, &plugin);
    warden_searched(b->warden, former != NULL ? former->find(plugin) : NULL);
}

static void on_search_done(void *arg, int status, const char *text)
{
    struct backup_setup *b = arg;
    b->search = NULL;
    if (b->stopped_cb != NULL) {
        b->stopped_cb(b->stopped_arg);
    } else if (!report(b, status, text)) {
        b->other++;
        search_on(b);
    }
}

static void on_search(void *arg, const char *store)
{
    struct backup_setup *b = arg;
    b->store = store;
    b->other = 0;
    b->has_state = false;
    search_on(b);
}

/* ---- the warden ---- */

static void on_abdicate(void *arg)
{
    const struct backup_setup *b = arg;
    candidate_give_up(b->drivers->candidate);
}

static void on_failed(void *arg, const char *text)
{
    const struct backup_setup *b = arg;
    b->rt->request_stop(b->rt, 1, text);
}

static int
read_policy(const struct mu_flags *flags, enum warden_policy *out, struct mu_error *err)
{
    static const char *const names[] = {
        [WARDEN_CHECK] = "check", [WARDEN_RESTORE] = "restore", [WARDEN_START] = "start"};
    const char *given = mu_flags_string(flags, "empty_registry");
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (strcmp(given, names[i]) == 0) {
            *out = (enum warden_policy)i;
            return 0;
        }
    }
    return mu_fail(err, MU_E_INVALID,
                   "--empty_registry: '%s' is not one of check, restore, start", given);
}

bool registry_is_private(const struct runtime_plugin *registry)
{
    return registry != NULL && plug_registry_is_private(registry->plugin);
}

int backup_setup_open(struct runtime *rt,
                      struct role_drivers *drivers,
                      struct mu_error *err)
{
    const struct mu_flags *flags = rt->options->flags;
    struct warden_config cfg = {
        .host = rt->host,
        .stores = {drivers->master != NULL ? master_driver_store(drivers->master) : NULL},
        .is_exempt = {registry_is_private(rt->registry)},
        .has_one_plugin = rt->registry == rt->app_registry,
        .search = on_search,
        .abdicate = on_abdicate,
        .failed = on_failed,
    };
    static_assert(WARDEN_STORES_MAX > MU_COUNT_OF(drivers->stores), "a side for each");
    for (size_t i = 0; i < drivers->store_count; i++) {
        cfg.stores[i + 1] = drivers->stores[i];
        /* A private registry is empty at each start. A master with such a registry may
         * share its --work_dir with another master, so its frameworks are exempt too,
         * unless the user has chosen a registry for them. */
        cfg.is_exempt[i + 1] = registry_is_private(rt->app_registry) ||
                               (registry_is_private(rt->registry) &&
                                !mu_flags_is_set(flags, "app_registry"));
    }
    for (size_t i = 0; i <= drivers->store_count; i++) {
        registry_store_set_stopwatch(cfg.stores[i], turn_enter);
    }
    int rc = read_policy(flags, &cfg.policy, err);
    if (rc < 0 || (drivers->master == NULL && drivers->store_count == 0)) {
        return rc;
    }
    struct backup_setup *b = MU_NEW(struct backup_setup);
    cfg.arg = b;
    *b = (struct backup_setup){.rt = rt, .drivers = drivers};
    b->warden = warden_create(&cfg);
    drivers->warden = b->warden;
    rt->backup = b;
    const struct runtime_plugin *p = rt->app_registry;
    bool has_apps = rt->options->plugins.framework_count > 0;
    return has_apps ? rt_host_offer(rt->host, PLUG_APP_REGISTRY_INTERFACE, p->plugin,
                                    p->instance, err)
                    : 0;
}

void backup_setup_stop(struct backup_setup *b, mu_cb cb, void *arg)
{
    if (b == NULL || b->search == NULL) {
        cb(arg);
        return;
    }
    b->stopped_cb = cb;
    b->stopped_arg = arg;
    b->ops->search_cancel(b->search);
}

void backup_setup_destroy(struct backup_setup *b)
{
    if (b != NULL) {
        warden_destroy(b->warden);
        free(b);
    }
}

/* ---- the condition of a store ---- */

#define DETAILS_MAX (1024u * 1024)

static void registry_explain(const struct runtime_plugin *registry,
                             const char *store,
                             struct mu_buf *out)
{
    const struct mu_registry_ops *ops = registry->plugin->ops;
    if (ops->explain != NULL) {
        ops->explain(registry->instance, store, out);
    }
}

void registry_explain_master(void *runtime, struct mu_buf *out)
{
    const struct runtime *rt = runtime;
    registry_explain(rt->registry, "master", out);
    warden_explain(rt->backup != NULL ? rt->backup->warden : NULL, out);
}

void registry_explain_framework(const struct runtime *rt,
                                const char *store,
                                struct mu_buf *out)
{
    registry_explain(rt->app_registry, store, out);
    warden_explain(rt->backup != NULL ? rt->backup->warden : NULL, out);
}

static void
describe(const struct runtime_plugin *registry, const char *store, struct mu_buf *out)
{
    const struct mu_registry_ops *ops = registry->plugin->ops;
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "plugin", registry->plugin->name);
    if (ops->describe != NULL) {
        ops->describe(registry->instance, store, &w);
    }
    mu_jw_object_end(&w);
}

void registry_row(const struct runtime_plugin *registry,
                  const char *store,
                  const char *damage,
                  const char *last_error,
                  mu_row_cb cb,
                  void *arg)
{
    MU_AUTO_BUF(why, REGISTRY_WHY_MAX);
    MU_AUTO_BUF(details, DETAILS_MAX);
    if (damage != NULL) {
        bool is_shared = strcmp(store, BACKUP_PLUGINS) == 0;
        (void)mu_buf_printf(
            &why,
            "the store cannot be read, so the leader works without %s and makes no "
            "backups (see 'A damaged store of %s' in the manual): %s",
            is_shared ? "the entries of plugins" : store, is_shared ? store : "jobs",
            damage);
    } else {
        registry_explain(registry, store, &why);
    }
    describe(registry, store, &details);
    const struct mu_registry_row row = {
        .store = store,
        .plugin = registry->plugin->name,
        .waiting_for = why.len > 0 ? mu_buf_str(&why) : last_error,
        /* Details that do not fit would be cut in the middle, which is not valid JSON. */
        .details = mu_buf_ok(&details) ? mu_buf_str(&details) : "{}",
        .details_len = mu_buf_ok(&details) ? details.len : 2,
    };
    cb(arg, &row);
}

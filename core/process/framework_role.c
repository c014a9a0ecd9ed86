/* See framework_role.h. */
#include "process/framework_role.h"

#include <stdio.h>
#include <string.h>

#include <muster/locked/framework.h>

#include "base/alloc.h"
#include "election/driver/candidate.h"
#include "election/driver/roster.h"
#include "master/driver/master_driver.h"
#include "process/backup_setup.h"
#include "process/plugin_life.h"
#include "remote/remote_master.h"
#include "store/registry_store.h"
#include "store/warden.h"

struct framework {
    struct mu_framework_core core; /* first, for of_core() */
    struct roles *roles;
    void *instance;
    const struct mu_framework_ops *ops;
    struct registry_store *store; /* NULL: none */
    /* A framework has one of these two. */
    struct own_link *own;
    struct remote_link *remote;
    struct framework *passenger; /* has no link, and leads when this one does */
    char url[320];
    bool leads, is_of_plugins;
    /* See on_look_for_standby(). */
    unsigned steps_aside;
    uint64_t aside_ms; /* the last of them */
    struct mu_timer *look;
};

static const struct framework *of_core(const struct mu_framework_core *c)
{
    return (const struct framework *)c;
}

/* ---- calls of a framework ---- */

static void core_send(const struct mu_framework_core *c, const struct mu_msg *msg)
{
    const struct framework *f = of_core(c);
    if (f->remote != NULL) {
        remote_link_send(f->remote, msg);
    } else if (msg->framework == NULL || f->ops->apps != NULL) {
        own_link_send(f->own, msg);
    } else {
        /* Without this bit, masters would take the framework for an app scheduler, and
         * give its tasks to the real one (master/machine/frameworks/former.h). */
        struct mu_framework_info info = *msg->framework;
        struct mu_msg marked = *msg;
        info.capabilities |= MU_CAP_MUSTER;
        marked.framework = &info;
        own_link_send(f->own, &marked);
    }
}

static void on_abdicate_turn(void *arg)
{
    struct roles *r = arg;
    r->abdicate = NULL;
    candidate_give_up(r->drivers.candidate);
}

static void core_abdicate(const struct mu_framework_core *c)
{
    struct roles *r = of_core(c)->roles;
    /* A framework asks to abdicate during a step of its state machine. The end of the
     * leadership is another step, and steps must not nest. So wait for the next loop
     * iteration. */
    if (r->abdicate == NULL && !r->is_stopping) {
        r->abdicate = r->host->timer_start(r->host, 0, on_abdicate_turn, r);
    }
}

static bool core_may_act(const struct mu_framework_core *c)
{
    return candidate_may_act(of_core(c)->roles->drivers.candidate);
}

static void core_list_masters(const struct mu_framework_core *c, mu_row_cb cb, void *arg)
{
    (void)roster_query(of_core(c)->roles->drivers.roster, NULL, cb, arg);
}

void framework_role_check_lease(void *arg)
{
    const struct roles *r = arg;
    candidate_check_lease(r->drivers.candidate);
}

static void core_check_lease(const struct mu_framework_core *c)
{
    framework_role_check_lease(of_core(c)->roles);
}

static void core_recover(const struct mu_framework_core *c, uint64_t epoch)
{
    registry_store_recover(of_core(c)->store, epoch);
}

static void core_commit(const struct mu_framework_core *c,
                        const struct mu_registry_op *ops,
                        size_t count,
                        uint64_t token)
{
    registry_store_commit(of_core(c)->store, ops, count, token);
}

static bool core_is_restored(const struct mu_framework_core *c)
{
    return registry_store_is_restored(of_core(c)->store);
}

static int core_load_late(const struct mu_framework_core *c, const char *prefix, char *at)
{
    int rc = registry_store_load_late(of_core(c)->store, prefix, at);
    if (of_core(c)->own != NULL) {
        own_link_note_loading(of_core(c)->own, rc > 0);
    }
    return rc;
}

static void core_explain_store(const struct mu_framework_core *c, struct mu_buf *out)
{
    registry_explain_framework(of_core(c)->roles->runtime, of_core(c)->ops->store, out);
}

static int core_query_master(const struct mu_framework_core *c,
                             uint32_t type,
                             const char *key,
                             mu_row_cb cb,
                             void *arg)
{
    return c->has_remote_master ? MU_E_UNSUPPORTED
                                : master_driver_query(of_core(c)->roles->drivers.master,
                                                      type, key, cb, arg);
}

static const struct mu_locked_core *core_api(const struct mu_framework_core *c)
{
    return &of_core(c)->roles->calls.table;
}

/* ---- the store ---- */

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    const struct framework *f = arg;
    if (f->ops->entry != NULL) {
        f->ops->entry(f->instance, key, value, len);
    }
}

static void count_candidate(void *arg, const void *row)
{
    *(size_t *)arg += ((const struct mu_member_row *)row)->state != MU_MEMBER_AWAY;
}

/* Another master may have a sound replica of a damaged store, so it gets a chance to
 * lead, also if it starts later. The apps need a leader, so this master stays if it is
 * elected again and again. */
static void on_look_for_standby(void *arg)
{
    enum { AGAIN_MS = 1000 };
    struct framework *f = arg;
    const struct mu_host *host = f->core.host;
    size_t candidates = 0;
    core_list_masters(&f->core, count_candidate, &candidates);
    f->look =
        candidates > 1 ? NULL : host->timer_start(host, AGAIN_MS, on_look_for_standby, f);
    if (candidates > 1) {
        f->steps_aside++;
        f->aside_ms = host->now_ms(host);
        host->log(host, MU_WARN, "letting another master try a damaged store", "store=%s",
                  f->ops->store);
        core_abdicate(&f->core);
    }
}

static void on_recovered(void *arg, int status, const char *text)
{
    enum { STEPS_ASIDE_MAX = 3, FORGET_MS = 600000 };
    struct framework *f = arg;
    if (status == 0 || f->core.host->now_ms(f->core.host) - f->aside_ms > FORGET_MS) {
        f->steps_aside = 0;
    }
    bool is_damaged = registry_store_damage(f->store) != NULL;
    if (f->ops->recovered != NULL) {
        f->ops->recovered(f->instance, is_damaged ? MU_E_CORRUPT : status, text);
    }
    if (is_damaged) {
        f->core.host->log(f->core.host, MU_ERROR,
                          "a store cannot be read: leading without its framework",
                          "store=%s error=%s", f->ops->store, text);
        if (f->leads && f->steps_aside < STEPS_ASIDE_MAX && f->look == NULL) {
            on_look_for_standby(f);
        }
        return;
    }
    /* MU_E_FENCED means that the registry was written under a higher epoch. This master
     * can only get a higher epoch from a new election. If the registry cannot be reached
     * from here, another master may still reach it. */
    if (status == MU_E_FENCED || registry_store_is_away(status)) {
        mu_auto_free char *message = mu_xasprintf(
            "the %s cannot be read now: standing for election again", f->ops->store);
        f->core.host->log(f->core.host, MU_WARN, message, "error=%s", text);
        core_abdicate(&f->core);
    } else if (status < 0) {
        roles_fail(f->roles, text);
    }
}

static void on_committed(void *arg, uint64_t token, int status, const char *text)
{
    const struct framework *f = arg;
    f->ops->committed(f->instance, token, status, text);
}

static void on_fenced(void *arg)
{
    const struct framework *f = arg;
    if (f->ops->fenced != NULL) {
        f->ops->fenced(f->instance);
    }
    /* Another master has written to the registry, so that master leads, or has led in the
     * meantime. */
    core_abdicate(&f->core);
}

/* ---- the leadership and the link ---- */

static void on_lead(void *arg, uint64_t epoch)
{
    struct framework *f = arg;
    f->leads = true;
    if (f->ops->lead != NULL) {
        f->ops->lead(f->instance, epoch);
    }
    /* lead() may have ended the leadership. */
    if (f->passenger != NULL && f->leads) {
        on_lead(f->passenger, epoch);
    } else if (f->is_of_plugins) {
        registry_store_recover(f->store, epoch);
    }
}

static void on_follow(void *arg)
{
    struct framework *f = arg;
    if (!f->leads) {
        return;
    }
    f->leads = false;
    f->core.host->timer_cancel(f->core.host, mu_steal(&f->look));
    /* From here on, answers of the registry belong to a leadership that has ended. */
    if (f->store != NULL) {
        registry_store_drop(f->store);
    }
    if (f->ops->follow != NULL) {
        f->ops->follow(f->instance);
    }
    if (f->passenger != NULL) {
        on_follow(f->passenger);
    }
}

static void on_connected(void *arg, bool is_connected)
{
    const struct framework *f = arg;
    if (f->leads && !f->is_of_plugins) {
        f->ops->connected(f->instance, is_connected);
    }
}

static void on_message(void *arg, struct mu_msg *msg)
{
    const struct framework *f = arg;
    if (f->leads) {
        f->ops->receive(f->instance, msg);
    }
}

/* ---- life ---- */

static void attach(struct roles *r,
                   const struct mu_framework_ops *ops,
                   void *instance,
                   bool is_of_plugins)
{
    static const struct own_link_events link = {on_lead, on_follow, on_connected,
                                                on_message};
    static const struct remote_link_events remote = {on_lead, on_follow, on_connected,
                                                     on_message};
    static const struct registry_store_events store = {on_entry, on_recovered,
                                                       on_committed, on_fenced};
    const struct runtime *rt = r->runtime;
    const struct options *o = rt->options;
    bool is_remote = r->drivers.remote != NULL;
    struct framework *f = &r->drivers.frameworks[r->drivers.framework_count++];
    *f = (struct framework){
        .roles = r, .instance = instance, .ops = ops, .is_of_plugins = is_of_plugins};
    (void)snprintf(f->url, sizeof(f->url), "%s://%s:%u", rt->has_tls ? "https" : "http",
                   o->hostname, rt->app_port);
    f->core = (struct mu_framework_core){
        .host = r->host,
        .hostname = o->hostname,
        .marathon_url = rt->app_port != 0 ? f->url : NULL,
        .has_remote_master = is_remote,
        .principal = is_remote
                         ? roles_text_flag(o->flags, "mesos_authentication_principal")
                         : NULL,
        .send = core_send,
        .abdicate = core_abdicate,
        .may_act = core_may_act,
        .check_lease = core_check_lease,
        .list_masters = core_list_masters,
        .recover = core_recover,
        .commit = core_commit,
        .explain_store = core_explain_store,
        .query_master = core_query_master,
        .api = core_api,
        .is_restored = core_is_restored,
        .load_late = core_load_late,
    };
    if (f->ops->store != NULL) {
        f->store =
            registry_store_create(r->host, rt->app_registry->plugin->ops,
                                  rt->app_registry->instance, f->ops->store, &store, f);
        registry_store_set_election(f->store, rt->election->plugin->ops,
                                    rt->election->instance);
        registry_store_set_late(f->store, f->ops->late_prefix);
        if (f->ops->apps == NULL) {
            registry_store_set_optional(f->store);
        }
        r->drivers.stores[r->drivers.store_count++] = f->store;
    }
    if (is_remote && is_of_plugins) {
        r->drivers.frameworks[0].passenger = f;
    } else if (is_remote) {
        f->remote = remote_master_add_link(r->drivers.remote, &remote, f);
    } else {
        f->own = master_driver_add_own(r->drivers.master, &link, f);
    }
    if (ops->attach != NULL) {
        ops->attach(instance, &f->core);
    }
}

/* The store is opened even without its owner, so that backups and restores cover it. */
static void attach_store_of_plugins(struct roles *r)
{
    static const struct mu_framework_ops nobody = {.store = BACKUP_PLUGINS};
    void *instance = NULL;
    const void *owner = r->host->find_interface(r->host, MU_STORE_OWNER, &instance);
    attach(r, owner != NULL ? owner : &nobody, instance, true);
}

static bool collide(const struct mu_framework_ops *a, const struct mu_framework_ops *b)
{
    return (a->apps != NULL && b->apps != NULL) ||
           (a->store != NULL && b->store != NULL && strcmp(a->store, b->store) == 0);
}

int framework_role_create(struct roles *r, struct mu_error *err)
{
    struct role_drivers *d = &r->drivers;
    size_t count = r->runtime->options->plugins.framework_count;
    d->frameworks = mu_xcalloc(count + 1, sizeof(*d->frameworks));
    for (size_t i = 0; i < count; i++) {
        const struct runtime_plugin *p = r->runtime->frameworks[i];
        for (size_t k = 0; k < i; k++) {
            if (collide(d->frameworks[k].ops, p->plugin->ops)) {
                return mu_fail(err, MU_E_INVALID,
                               "--frameworks: %s and %s have the same store, or both are "
                               "app schedulers; give one of them",
                               r->runtime->frameworks[k]->plugin->name, p->plugin->name);
            }
        }
        const struct mu_framework_ops *ops = p->plugin->ops;
        if (ops->store != NULL && strcmp(ops->store, BACKUP_PLUGINS) == 0) {
            return mu_fail(err, MU_E_INVALID,
                           "--frameworks: the store of %s needs another name than '%s'",
                           p->plugin->name, ops->store);
        }
        attach(r, ops, p->instance, false);
    }
    attach_store_of_plugins(r);
    return 0;
}

void framework_role_unwell(const struct role_drivers *d, struct mu_buf *out)
{
    /* Only the first reason counts. */
    for (size_t i = 0; i < d->framework_count; i++) {
        const struct framework *f = &d->frameworks[i];
        if (f->store != NULL) {
            registry_store_tell_refusal(f->store, out);
            registry_store_tell_space(f->store, out);
        }
        if (f->ops->unwell != NULL && out->len == 0) {
            f->ops->unwell(f->instance, out);
        }
    }
}

void framework_role_metrics(const struct role_drivers *d, mu_metric_cb cb, void *arg)
{
    for (size_t i = 0; i < d->framework_count; i++) {
        const struct framework *f = &d->frameworks[i];
        if (f->ops->metrics != NULL) {
            f->ops->metrics(f->instance, cb, arg);
        }
    }
}

static void stop_next_store(void *arg)
{
    struct roles *r = arg;
    if (r->stopped_stores < r->drivers.store_count) {
        registry_store_stop(r->drivers.stores[r->stopped_stores++], stop_next_store, r);
    } else {
        r->frameworks_stopped_cb(r);
    }
}

void framework_role_stop(struct roles *r, mu_cb cb)
{
    for (size_t i = 0; i < r->drivers.framework_count; i++) {
        on_follow(&r->drivers.frameworks[i]);
    }
    r->frameworks_stopped_cb = cb;
    plugins_stop(r->runtime, MU_KIND_FRAMEWORK, stop_next_store, r);
}

void framework_role_destroy(struct roles *r)
{
    for (size_t i = 0; i < r->drivers.store_count; i++) {
        registry_store_destroy(r->drivers.stores[i]);
    }
    free(r->drivers.frameworks);
}

/* See plugin_life.h. */
#include "process/plugin_life.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/back_ends.h>
#include <muster/problems.h>

#include "base/alloc.h"
#include "base/check.h"
#include "host/host.h"
#include "loader/loader.h"

static struct runtime_plugin *find(struct runtime *rt, uint32_t kind, const char *name)
{
    for (size_t i = 0; i < rt->plugin_count; i++) {
        const struct mu_plugin *p = rt->plugins[i].plugin;
        /* name is NULL if this process does not need such a plugin. */
        if (name != NULL && p->kind == kind && strcmp(p->name, name) == 0 &&
            &rt->plugins[i] != rt->master_election) {
            return &rt->plugins[i];
        }
    }
    return NULL;
}

const struct mu_locked_api_ops *plugins_locked_api(const struct mu_plugin *api)
{
    static const struct mu_locked_api_ops none;
    const struct mu_api_ops *ops = api->ops;
    return loader_is_locked(api) && ops->struct_size == sizeof(none) ? api->ops : &none;
}

static void assign(struct runtime *rt)
{
    const struct options_selection *s = &rt->options->plugins;
    rt->election = find(rt, MU_KIND_ELECTION, s->election);
    rt->registry = find(rt, MU_KIND_REGISTRY, s->registry);
    rt->app_registry = find(rt, MU_KIND_REGISTRY, s->app_registry);
    if (rt->app_registry == NULL) {
        rt->app_registry = rt->registry; /* for the store of the plugins */
    }
    for (size_t i = 0; i < s->containerizer_count; i++) {
        rt->containerizers[i] = find(rt, MU_KIND_CONTAINERIZER, s->containerizers[i]);
    }
    for (size_t i = 0; i < s->framework_count; i++) {
        rt->frameworks[i] = find(rt, MU_KIND_FRAMEWORK, s->frameworks[i]);
    }
    for (size_t i = 0; i < s->api_count; i++) {
        rt->apis[i] = find(rt, MU_KIND_API, s->apis[i]);
    }
}

static int
create_one(struct runtime *rt, const struct plugin_choice *choice, struct mu_buf *errors)
{
    MU_ASSERT(rt->plugin_count < RUNTIME_PLUGINS_MAX);
    struct runtime_plugin *p = &rt->plugins[rt->plugin_count];
    const struct mu_plugin *plugin = choice->plugin;
    /* A plugin may return an error without a text. */
    struct mu_error err = {.text = "no reason given"};
    char label[96];
    (void)snprintf(label, sizeof(label), "%s_%s", loader_kind_name(plugin->kind),
                   plugin->name);
    if (choice->is_for_masters) {
        rt->master_election = p;
    }
    /* Each plugin gets its own view of the host, so that its log lines carry its name. */
    *p = (struct runtime_plugin){.plugin = plugin,
                                 .flag = choice->flag,
                                 .is_default = choice->is_default,
                                 .host = rt_host_view(rt->services, label)};
    int status = plugin->create(p->host, choice->values, &p->instance, &err);
    if (status < 0) {
        (void)mu_buf_printf(errors, "%s: %s\n", label, err.text);
        return MU_E_PLUGIN;
    }
    rt->plugin_count++;
    return 0;
}

/* See MU_TRAIT_DOCKER_FALLBACK. Any number of plugins may offer problems. */
static bool yields(const struct runtime *rt, const struct mu_plugin *p, const char *name)
{
    if ((p->traits & MU_TRAIT_DOCKER_FALLBACK) == 0 ||
        strcmp(name, MU_PROBLEMS_INTERFACE) == 0) {
        return false;
    }
    for (size_t k = 0; k < rt->plugin_count; k++) {
        const struct mu_plugin *other = rt->plugins[k].plugin;
        if (other != p && other->kind == MU_KIND_CONTAINERIZER &&
            loader_offers(other, name)) {
            return true;
        }
    }
    return false;
}

static int offer_interfaces(const struct runtime *rt, struct mu_buf *errors)
{
    int status = 0;
    for (size_t k = 0; k < rt->plugin_count; k++) {
        const struct runtime_plugin *p = &rt->plugins[k];
        const struct mu_interface *i = loader_interfaces(p->plugin);
        for (; i->name != NULL && p != rt->master_election; i++) {
            struct mu_error err;
            if (strcmp(i->name, MU_SHARING_INTERFACE) != 0 &&
                !yields(rt, p->plugin, i->name) &&
                rt_host_offer(p->host, i->name, i->table, p->instance, &err) < 0) {
                (void)mu_buf_printf(errors, "%s\n", err.text);
                status = MU_E_PLUGIN;
            }
        }
    }
    return status;
}

int plugins_create(struct runtime *rt,
                   const struct plugin_choice *choices,
                   size_t count,
                   struct mu_buf *errors)
{
    int status = 0;
    /* Continue after an error, so that all plugins can report their mistakes. */
    for (size_t i = 0; i < count; i++) {
        if (create_one(rt, &choices[i], errors) < 0) {
            status = MU_E_PLUGIN;
        }
    }
    if (status == 0) {
        assign(rt);
        status = offer_interfaces(rt, errors);
    }
    return status;
}

int plugins_start(struct runtime *rt, uint32_t kind, struct mu_error *err)
{
    for (size_t i = 0; i < rt->plugin_count; i++) {
        struct runtime_plugin *p = &rt->plugins[i];
        if (p->plugin->kind != kind || p->is_started) {
            continue;
        }
        struct mu_error own = {.text = "no reason given"};
        int status = p->plugin->start(p->instance, &own);
        if (status < 0) {
            /* Plugins that have started stay started. process.c stops them. */
            return mu_fail(err, status, "%s_%s: %s", loader_kind_name(kind),
                           p->plugin->name, own.text);
        }
        p->is_started = true;
    }
    return 0;
}

/* The state of one plugins_stop(). `left` is the number of plugins that have not stopped,
 * plus one. A timer subtracts the extra one in the next loop iteration, so cb never runs
 * inside plugins_stop(). */
struct stopping {
    size_t left;
    mu_cb cb;
    void *arg;
};
struct stopping_one {
    struct stopping *all;
    struct runtime_plugin *plugin;
};

static void count_down(void *stopping)
{
    struct stopping *s = stopping;
    if (--s->left > 0) {
        return;
    }
    /* cb may begin the next step of the stop, so free s first. */
    mu_cb cb = s->cb;
    void *arg = s->arg;
    free(s);
    cb(arg);
}

static void on_stopped(void *arg)
{
    struct stopping_one *one = arg;
    struct stopping *s = one->all;
    MU_ASSERT(one->plugin->is_stopping);
    one->plugin->is_started = false;
    one->plugin->is_stopping = false;
    free(one);
    count_down(s);
}

void plugins_stop(struct runtime *rt, uint32_t kind, mu_cb cb, void *arg)
{
    struct stopping *s = MU_NEW(struct stopping);
    *s = (struct stopping){.left = 1, .cb = cb, .arg = arg};
    (void)rt->host->timer_start(rt->host, 0, count_down, s);
    /* Stop in the reverse order of the start. */
    for (size_t i = rt->plugin_count; i > 0; i--) {
        struct runtime_plugin *p = &rt->plugins[i - 1];
        if (p->plugin->kind != kind || !p->is_started || p->is_stopping) {
            continue;
        }
        p->is_stopping = true;
        struct stopping_one *one = MU_NEW(struct stopping_one);
        *one = (struct stopping_one){.all = s, .plugin = p};
        s->left++;
        p->plugin->stop(p->instance, on_stopped, one);
    }
}

void plugins_destroy(struct runtime *rt)
{
    while (rt->plugin_count > 0) {
        struct runtime_plugin *p = &rt->plugins[--rt->plugin_count];
        MU_ASSERT(!p->is_started);
        p->plugin->destroy(p->instance);
        *p = (struct runtime_plugin){0};
    }
}

/* See orphans.h. */
#include "machine/orphans/orphans.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/reservation.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/machine.h"

/* A space can separate the two parts, because app ids never contain spaces. */
static char *make_key(const char *app_id, const char *id)
{
    return mu_xasprintf("%s %s", app_id, id);
}

struct orphan *orphan_get(const struct scheduler *s, const char *id)
{
    return mu_map_get(&s->orphans.by_id, id);
}

static struct orphan *after(const struct scheduler *s, const char *app_id, const char *id)
{
    mu_auto_free char *key = make_key(app_id, id);
    const struct mu_omap_entry *e = mu_omap_upper_bound(&s->orphans.by_app, key);
    struct orphan *o = e != NULL ? e->value : NULL;
    return o != NULL && strcmp(o->app_id, app_id) == 0 ? o : NULL;
}

struct orphan *orphans_first(const struct scheduler *s, const char *app_id)
{
    return s->orphans.by_id.count > 0 ? after(s, app_id, "") : NULL;
}

struct orphan *orphans_next(const struct scheduler *s, const struct orphan *o)
{
    return after(s, o->app_id, o->id);
}

struct orphan *orphan_home_of(const struct scheduler *s, const struct orphan *o)
{
    if (o->is_home || MU_ID_EMPTY(o->home_id)) {
        return NULL;
    }
    mu_auto_free char *path = app_id_safe_path(o->app_id);
    mu_auto_free char *id = mu_xasprintf("%s.%s", path, o->home_id.s);
    struct orphan *home = orphan_get(s, id);
    return home != NULL && home->is_home ? home : NULL;
}

bool orphan_has_volumes(const struct orphan *o)
{
    bool has = false;
    for (size_t i = 0; i < o->resources.count; i++) {
        has = has || reservation_is_volume(o->resources.v[i].role);
    }
    return has;
}

struct orphan *orphan_add(struct scheduler *s,
                          struct orphan_host *host,
                          const char *app_id,
                          const char *id,
                          bool is_home)
{
    struct orphan *o = MU_NEW(struct orphan);
    mu_auto_free char *key = make_key(app_id, id);
    o->id = mu_map_add(&s->orphans.by_id, id, o);
    o->app_id = mu_xstrdup(app_id);
    o->host = host;
    o->is_home = is_home;
    mu_omap_put(&s->orphans.by_app, key, o);
    mu_list_append(&host->orphans, &o->on_host);
    s->orphans.homes += is_home;
    return o;
}

void orphan_release_parts(struct orphan *o)
{
    for (size_t i = 0; i < o->parts.count; i++) {
        mu_task_info_unref(o->parts.v[i].info);
        mu_check_results_release(&o->parts.v[i].results);
    }
    MU_VEC_RELEASE(&o->parts);
    mu_resources_release(&o->resources);
}

void orphan_free(struct scheduler *s, struct orphan *o)
{
    mu_auto_free char *key = make_key(o->app_id, o->id);
    struct orphan *home = orphan_home_of(s, o);
    if (home != NULL) {
        home->is_used = false;
    }
    s->orphans.homes -= o->is_home;
    mu_list_remove(&o->on_host);
    (void)mu_omap_remove(&s->orphans.by_app, key);
    (void)mu_map_remove(&s->orphans.by_id, o->id); /* this frees the id */
    orphan_release_parts(o);
    free(o->app_id);
    free(o);
}

void orphan_remove(struct scheduler *s, struct orphan *o)
{
    struct orphan_host *host = o->host;
    orphan_free(s, o);
    orphan_host_free_if_idle(s, host);
}

struct orphan_host *orphan_host_make(struct scheduler *s, const struct mu_agent_id *id)
{
    struct orphan_host *h = mu_map_get(&s->orphans.hosts, id->s);
    if (h == NULL) {
        h = MU_NEW(struct orphan_host);
        h->info.id = *id;
        mu_list_init(&h->orphans);
        mu_map_put(&s->orphans.hosts, id->s, h);
    }
    return h;
}

const char *orphan_host_name(const struct orphan_host *h)
{
    return h->info.hostname != NULL ? h->info.hostname : h->info.id.s;
}

void orphan_host_free_if_idle(struct scheduler *s, struct orphan_host *h)
{
    if (!h->is_asked && mu_list_empty(&h->orphans)) {
        (void)mu_map_remove(&s->orphans.hosts, h->info.id.s);
        mu_agent_info_release(&h->info);
        free(h);
    }
}

void orphans_mark_apps(struct scheduler *s)
{
    mu_map_foreach (e, &s->orphans.by_id) {
        struct sched_app *a = app_get(s, ((const struct orphan *)e->value)->app_id);
        if (a != NULL) {
            app_mark_dirty(s, a);
        }
    }
}

void orphans_forget_all(struct scheduler *s)
{
    mu_map_foreach_safe (e, &s->orphans.by_id) {
        orphan_free(s, e->value);
    }
    mu_map_foreach_safe (e, &s->orphans.hosts) {
        struct orphan_host *h = e->value;
        h->is_asked = false;
        orphan_host_free_if_idle(s, h);
    }
    s->orphans.asked = 0;
}

/* See homes.h. */
#include "machine/homes/homes.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/sm.h"
#include "machine/apps/apps.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

/* A space can separate the two parts, because app ids never contain spaces. */
static char *make_key(const char *app_id, const char *id)
{
    return mu_xasprintf("%s %s", app_id, id);
}

bool home_key_is_of(const char *key, const char *app_id)
{
    size_t len = strlen(app_id);
    return strncmp(key, app_id, len) == 0 && key[len] == ' ';
}

struct sched_home *homes_first(const struct scheduler *s, const char *app_id)
{
    /* Most clusters have no resident apps. */
    if (s->homes.all.count == 0) {
        return NULL;
    }
    mu_auto_free char *prefix = make_key(app_id, "");
    const struct mu_omap_entry *e = mu_omap_lower_bound(&s->homes.all, prefix);
    struct sched_home *h = e != NULL ? e->value : NULL;
    return h != NULL && strcmp(h->app_id, app_id) == 0 ? h : NULL;
}

struct sched_home *homes_next(const struct scheduler *s, const struct sched_home *h)
{
    const struct mu_omap_entry *e = mu_omap_lower_bound(&s->homes.all, h->key)->next;
    struct sched_home *next = e != NULL ? e->value : NULL;
    return next != NULL && strcmp(next->app_id, h->app_id) == 0 ? next : NULL;
}

struct sched_home *home_get(const struct scheduler *s, const char *key)
{
    return mu_omap_get(&s->homes.all, key);
}

struct sched_home *
home_find(const struct scheduler *s, const char *app_id, const struct mu_uuid *id)
{
    mu_auto_free char *key = make_key(app_id, id->s);
    return home_get(s, key);
}

struct sched_home *
home_of_row(const struct scheduler *s, const char *app_id, const char *id)
{
    const char *dot = strrchr(id, '.');
    mu_auto_free char *key = make_key(app_id, dot != NULL ? dot + 1 : id);
    struct sched_home *h = home_get(s, key);
    return h != NULL && h->state != HOME_GIVEN_UP ? h : NULL;
}

bool home_is_held(const struct sched_home *h)
{
    return h->pause.token != NULL || h->is_being_given_up;
}

struct sched_home *
home_add(struct scheduler *s, const char *app_id, const struct mu_uuid *id)
{
    struct sched_home *h = MU_NEW(struct sched_home);
    h->id = *id;
    h->number = ids_number(id->s);
    h->app_id = mu_xstrdup(app_id);
    h->key = make_key(app_id, id->s);
    h->is_wanted = true;
    h->pause.timer.kind = TIMER_PAUSE;
    mu_omap_put(&s->homes.all, h->key, h);
    s->roles.is_stale = true;
    return h;
}

void home_move(struct scheduler *s, struct sched_home *h, enum home_state to)
{
    h->state = mu_sm_move(&home_sm, h->state, to);
    s->homes.given_up += to == HOME_GIVEN_UP;
}

bool home_may_have_data(const struct sched_home *h)
{
    return h->has_data || h->task != NULL || h->restore.count > 0;
}

bool home_must_hide(const struct mu_app *def)
{
    return def != NULL && (def->holds_only || def->borrows.count > 0);
}

bool home_is_worth_keeping(const struct sched_home *h)
{
    /* A restored record does not know of the tasks that ran after it was saved. */
    return home_may_have_data(h) || h->is_loaded;
}

void home_free(struct scheduler *s, struct sched_home *h)
{
    s->homes.given_up -= h->state == HOME_GIVEN_UP;
    if (h->task != NULL) {
        h->task->home = NULL;
    }
    (void)mu_omap_remove(&s->homes.all, h->key);
    s->roles.is_stale = true;
    (void)mu_omap_remove(&s->homes.resizing, h->key);
    (void)mu_omap_remove(&s->homes.probed, h->key);
    (void)mu_omap_remove(&s->homes.guarded, h->key);
    timer_set(s, &h->pause.timer, MU_NEVER_MS);
    free(h->pause.token);
    free(h->pause.phrase);
    free(h->rehearsal);
    free(h->start_failure);
    mu_strings_release(&h->added);
    mu_strings_release(&h->doomed);
    mu_strings_release(&h->retained);
    free(h->resize.why);
    free(h->key);
    free(h->app_id);
    free(h->host);
    free(h->ports);
    mu_pairs_release(&h->attributes);
    mu_pairs_release(&h->restore);
    mu_pairs_release(&h->restore_roots);
    mu_resources_release(&h->resources);
    free(h);
}

void homes_load(struct scheduler *s, const struct scheduler_home_record *r)
{
    if (home_find(s, r->app_id, &r->id) != NULL) {
        return; /* the registry is damaged */
    }
    struct sched_home *h = home_add(s, r->app_id, &r->id);
    h->number = r->has_number ? r->number : h->number;
    h->agent_id = r->agent_id;
    h->host = mu_xstrdup(r->host != NULL ? r->host : "");
    mu_pairs_copy(&h->attributes, &r->attributes);
    mu_resources_copy(&h->resources, &r->resources);
    h->port_count = r->port_count;
    h->ports = mu_xmemdup(r->ports, r->port_count * sizeof(*r->ports));
    /* is_kept means that the home is kept without an instance. Check is_given_up too,
     * because a wipe writes a record that sets only is_given_up. */
    h->is_wanted = !r->is_kept && !r->is_given_up;
    h->is_behind = r->is_behind;
    h->has_data = h->is_data_stored = r->has_data;
    h->is_loaded = true;
    h->is_hidden = r->is_hidden;
    h->is_switched = r->is_switched;
    h->is_lost = h->is_missing = r->is_lost;
    if (h->is_lost) {
        mu_omap_put(&s->homes.guarded, h->key, h);
    }
    mu_strings_copy(&h->added, &r->added);
    mu_strings_copy(&h->doomed, &r->doomed);
    mu_strings_copy(&h->retained, &r->retained);
    if (h->is_hidden || h->added.count > 0) {
        mu_omap_put(&s->homes.probed, h->key, h);
    }
    h->may_clear = r->is_given_up;
    h->keeps_data = r->keeps_data;
    mu_pairs_copy(&h->restore, &r->restore);
    mu_pairs_copy(&h->restore_roots, &r->restore_roots);
    s->homes.may_restore = s->homes.may_restore || r->restore.count > 0;
    h->state = r->is_given_up ? HOME_GIVEN_UP : r->has_data ? HOME_MADE : HOME_ASKED;
    s->homes.given_up += r->is_given_up;
    /* The time of the previous leader's request is unknown, so the timeouts start
     * again. */
    h->asked_ms = s->now.mono_ms;
}

struct sched_task *homes_load_tenant(struct scheduler *s,
                                     struct sched_task *t,
                                     const struct mu_uuid *home_id)
{
    struct sched_home *h =
        MU_ID_EMPTY(*home_id) ? NULL : home_find(s, t->app->id, home_id);
    /* Two task records name the same home if the registry has stored the launch of a new
     * task, but not yet the end of the home's previous task. The home belongs to the
     * later task. */
    if (h == NULL || (h->task != NULL && h->task->staged_ms >= t->staged_ms)) {
        return NULL;
    }
    struct sched_task *displaced = h->task;
    if (displaced != NULL) {
        displaced->home = NULL;
    }
    t->home = h;
    h->task = t;
    h->last_staged_ms = t->staged_ms;
    /* An earlier leader has launched the task, so an offer must have contained the home.
     */
    if (h->state == HOME_ASKED) {
        home_move(s, h, HOME_MADE);
    }
    return displaced;
}

void homes_clear(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->homes.all) {
        home_free(s, e->value);
    }
    mu_omap_release(&s->homes.resizing);
    mu_omap_release(&s->homes.unreported);
    mu_omap_release(&s->homes.probed);
    mu_omap_release(&s->homes.guarded);
    s->homes.polled_ms = 0;
    timer_set(s, &s->homes.timer, MU_NEVER_MS);
}

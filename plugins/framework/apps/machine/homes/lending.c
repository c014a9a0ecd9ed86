/* See lending.h. */
#include "machine/homes/lending.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"
#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/homes/fit.h"
#include "machine/homes/settle.h"
#include "machine/machine.h"

static uint32_t count_homes(const struct scheduler *s,
                            const char *app_id,
                            const struct sched_home **out_last)
{
    uint32_t count = 0;
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h->state != HOME_GIVEN_UP) {
            count++;
            *out_last = h;
        }
    }
    return count;
}

const struct sched_home *lending_home_of(const struct scheduler *s, const char *app_id)
{
    const struct sched_home *h = NULL;
    return count_homes(s, app_id, &h) == 1 ? h : NULL;
}

static bool are_apart(const struct sched_home *a, const struct sched_home *b)
{
    return strcmp(a->agent_id.s, b->agent_id.s) != 0;
}

/* Return why the lender cannot lend the volume now, or NULL. */
static const char *obstacle(const struct scheduler *s,
                            const struct plug_borrow *b,
                            const struct sched_home **out)
{
    const struct mu_app *lender = app_definition(s, b->lender);
    uint32_t count = count_homes(s, b->lender, out);
    const struct sched_home *h = *out;
    if (count != 1) {
        return count > 1 ? "has the volumes of several instances ('muster volume delete' "
                           "removes the idle ones)"
               : lender == NULL         ? "does not exist"
               : lender->instances == 0 ? "has no volumes until it is scaled to 1"
                                        : "has no volumes yet";
    }
    if ((h->is_missing || h->is_being_given_up) && h->pause.token == NULL) {
        return "does not have its volumes any more";
    }
    if (h->restore.count > 0) {
        return "is being restored";
    }
    if (!h->is_data_stored) {
        return "has not started with its volumes yet";
    }
    if (home_find_volume(&h->resources, b->volume) == NULL) {
        return plug_disk_at(lender, b->volume) == NULL ? "has no such volume"
               : h->is_wanted                          ? "has not added it yet"
                              : "adds it only when it is scaled to 1";
    }
    return NULL;
}

static void
add_volume(const struct sched_home *h, const struct plug_borrow *b, struct mu_pairs *out)
{
    struct resource_details d = {0};
    int rc = resource_details_parse(home_find_volume(&h->resources, b->volume)->role, &d,
                                    NULL);
    MU_ASSERT(rc == 0); /* roles are validated before a resource enters a list */
    mu_pairs_add(out, b->path, d.volume_id);
    resource_details_release(&d);
}

const struct sched_home *lending_find(const struct scheduler *s,
                                      const struct mu_app *def,
                                      struct mu_pairs *out_volumes,
                                      struct mu_buf *why)
{
    MU_AUTO_BUF(unread, 4096);
    why = why != NULL ? why : &unread;
    const struct sched_home *site = NULL;
    for (size_t i = 0; i < def->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(def, i);
        const struct sched_home *h = NULL;
        const char *text = obstacle(s, &b, &h);
        if (text != NULL) {
            mu_auto_free char *name = plug_volume_name(def, b.volume);
            const struct mu_app *lender = app_definition(s, b.lender);
            if (plug_has_project(lender) && lender->holds_only) {
                (void)mu_buf_printf(
                    why, "the %s waits for the volume '%s' of its project, which %s",
                    plug_app_noun(def), name, text);
            } else {
                (void)mu_buf_printf(why,
                                    "the %s waits for the volume '%s' of %s, which %s",
                                    plug_app_noun(def), name, b.lender, text);
            }
            return NULL;
        }
        if (h->pause.phrase != NULL) {
            mu_auto_free char *name = plug_volume_name(def, b.volume);
            (void)mu_buf_printf(why, "the %s uses the volume '%s', and waits for %s",
                                plug_app_noun(def), name, h->pause.phrase);
            return NULL;
        }
        if (site != NULL && are_apart(site, h)) {
            (void)mu_buf_printf(why,
                                "the %s uses volumes of %s on %s and of %s on %s, but "
                                "they must be on one host",
                                plug_app_noun(def), site->app_id, site->host, h->app_id,
                                h->host);
            return NULL;
        }
        site = h;
        if (out_volumes != NULL) {
            add_volume(h, &b, out_volumes);
        }
    }
    for (const struct sched_home *h = homes_first(s, def->id);
         h != NULL && site != NULL && def->disk_count > 0; h = homes_next(s, h)) {
        /* If the agent has got a new id, the home follows at its next launch. */
        if (h->is_wanted && home_may_have_data(h) && are_apart(site, h) &&
            strcmp(site->host, h->host) != 0) {
            (void)mu_buf_printf(
                why, "the %s has its own volumes on %s, but uses those of %s on %s",
                plug_app_noun(def), h->host, site->app_id, site->host);
            return NULL;
        }
    }
    return site;
}

bool lending_must_wait(const struct scheduler *s, const struct mu_app *def)
{
    return def != NULL && def->borrows.count > 0 &&
           lending_find(s, def, NULL, NULL) == NULL;
}

const struct sched_home *lending_anchor(const struct scheduler *s, const char *lender)
{
    const struct sched_home *found = NULL;
    mu_omap_foreach (e, &s->borrowers) {
        const struct mu_app *def = app_definition(s, e->key);
        if (!plug_borrows_from(def, lender, NULL)) {
            continue;
        }
        for (const struct sched_home *h = homes_first(s, def->id);
             h != NULL && def->disk_count > 0; h = homes_next(s, h)) {
            if (h->state != HOME_GIVEN_UP && home_may_have_data(h)) {
                return h;
            }
        }
        for (size_t i = 0; i < def->borrows.count && found == NULL; i++) {
            const struct plug_borrow b = plug_borrow_at(def, i);
            found = strcmp(b.lender, lender) != 0 ? lending_home_of(s, b.lender) : NULL;
        }
    }
    return found;
}

void lending_wake(struct scheduler *s, const struct sched_home *h)
{
    struct sched_app *lender = app_get(s, h->app_id);
    if (lender != NULL && goal_only_holds(lender)) {
        app_mark_dirty(s, lender);
    }
    mu_omap_foreach (e, &s->borrowers) {
        struct sched_app *a = app_get(s, e->key);
        if (a != NULL && plug_borrows_from(a->def, h->app_id, NULL)) {
            app_mark_dirty(s, a);
            s->demand.new_work = true;
        }
    }
}

void lending_settle(struct scheduler *s, const struct mu_app *def)
{
    const struct sched_home *site = lending_find(s, def, NULL, NULL);
    for (struct sched_home *h = homes_first(s, def->id); h != NULL && site != NULL;
         h = homes_next(s, h)) {
        if (!home_may_have_data(h) && are_apart(site, h)) {
            home_give_up(s, h);
        }
    }
}

/* See borrow_check.h. */
#include "machine/commands/borrow_check.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/wording.h"
#include "machine/deployments/changes.h"
#include "machine/homes/lending.h"
#include "machine/machine.h"

/* The definition that the app has after p. p may be NULL. */
static const struct mu_app *
result_of(const struct scheduler *s, const struct proposal *p, const char *id)
{
    return p != NULL ? changes_result(p->deployment->changes, p->deployment->change_count,
                                      &s->tree, id)
                     : app_definition(s, id);
}

/* Return the id of an app that borrows the volume after p, or NULL. The old version of a
 * running deployment counts too, because a user may return to it. */
static const char *find_borrower(const struct scheduler *s,
                                 const struct proposal *p,
                                 const char *lender,
                                 const char *volume)
{
    mu_omap_foreach (e, &s->borrowers) {
        if (plug_borrows_from(result_of(s, p, e->key), lender, volume)) {
            return e->key;
        }
    }
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        for (size_t i = 0; d->state == DEPLOYMENT_RUNNING && i < d->change_count; i++) {
            const struct scheduler_change *c = &d->changes[i];
            if (plug_borrows_from(c->from, lender, volume) &&
                (p == NULL || !proposal_has_app(p, c->app_id))) {
                return c->app_id;
            }
        }
    }
    return NULL;
}

/* The user may not be allowed to see the borrower. Nobody has named the holder of a
 * Compose project, so the refusal names only the project. */
static int refuse_lender(const struct scheduler *s,
                         int code,
                         const char *lender,
                         const char *borrower,
                         const char *consequence,
                         struct outcome *o)
{
    const struct mu_app *owner = app_definition(s, lender),
                        *user = app_definition(s, borrower);
    struct plug_phrase of = plug_phrase_format("%s", lender);
    if (plug_has_project(owner)) {
        of = owner->holds_only
                 ? plug_phrase_format("the project %.*s", plug_project_len(owner) - 1,
                                      lender + 1)
                 : plug_app_title(owner);
    }
    o->other.id = borrower;
    (void)snprintf(o->other.without, sizeof(o->other.without),
                   "Another %s uses a volume of %.100s, so %s", plug_app_noun(owner),
                   of.s, consequence);
    return mu_fail(&o->err, code, "%.100s uses a volume of %.100s, so %s",
                   user != NULL && plug_is_in_project_of(owner, borrower)
                       ? plug_app_name(user)
                       : borrower,
                   of.s, consequence);
}

static int check_lender(const struct scheduler *s,
                        const struct proposal *p,
                        const struct scheduler_change *c,
                        struct outcome *o)
{
    if (c->from == NULL || c->from->disk_count == 0) {
        return 0;
    }
    const char *borrower = find_borrower(s, p, c->app_id, NULL);
    if (borrower != NULL && (c->to == NULL || c->to->instances > 1)) {
        o->path = c->to == NULL ? "/id" : "/instances";
        return refuse_lender(s, MU_E_INVALID, c->app_id, borrower,
                             c->to == NULL
                                 ? "it cannot be deleted. Remove that mount first."
                                 : "it cannot have more than one instance.",
                             o);
    }
    /* A cancellation may drop a volume, which borrowers can still use. */
    for (size_t i = 0; borrower != NULL && p->command->type != MU_CMD_DEPLOYMENT_STOP &&
                       i < c->from->disk_count;
         i++) {
        const char *path = c->from->disks[i].container_path;
        const char *user = plug_disk_at(c->to, path) == NULL
                               ? find_borrower(s, p, c->app_id, path)
                               : NULL;
        if (user != NULL) {
            o->path = "/container/volumes";
            return refuse_lender(
                s, MU_E_INVALID, c->app_id, user,
                "that volume cannot be dropped. Remove that mount first.", o);
        }
    }
    return 0;
}

/* All homes with data that the borrower needs must be on the host of *site. */
static int check_host(const struct scheduler *s,
                      const char *app_id,
                      const struct sched_home **site,
                      struct mu_error *err)
{
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h->state == HOME_GIVEN_UP || !home_may_have_data(h)) {
            continue;
        }
        *site = *site != NULL ? *site : h;
        if (strcmp((*site)->agent_id.s, h->agent_id.s) != 0) {
            return mu_fail(
                err, MU_E_INVALID,
                "The volumes of %.60s are on %.40s, and those of %.60s on %.40s. "
                "A task needs all its volumes on one host.",
                (*site)->app_id, (*site)->host, h->app_id, h->host);
        }
    }
    return 0;
}

static int check_borrow(const struct scheduler *s,
                        const struct proposal *p,
                        const struct scheduler_change *c,
                        const struct plug_borrow *b,
                        struct mu_error *err)
{
    const struct mu_app *lender = result_of(s, p, b->lender);
    uint32_t homes = 0;
    for (const struct sched_home *h = homes_first(s, b->lender); h != NULL;
         h = homes_next(s, h)) {
        homes += h->state != HOME_GIVEN_UP;
    }
    const char *why =
        strcmp(b->lender, c->app_id) == 0         ? "is the same app"
        : lender == NULL                          ? "does not exist"
        : plug_disk_at(lender, b->volume) == NULL ? "has no such persistent volume"
        : lender->instances > 1                   ? "has more than one instance"
        : homes > 1 ? "has the volumes of several instances. Delete the idle ones first"
        : plug_borrows_from(lender, c->app_id, NULL) && homes == 0
            ? "uses a volume of this app, so neither could start"
            : NULL;
    return why == NULL ? 0
                       : mu_fail(err, MU_E_INVALID,
                                 "The volume '%s' cannot be shared by %.100s, which %s.",
                                 b->volume, b->lender, why);
}

static int check_borrower(const struct scheduler *s,
                          const struct proposal *p,
                          const struct scheduler_change *c,
                          struct outcome *o)
{
    const struct mu_app *app = c->to;
    /* A lost lender must neither keep its borrowers from changing nor stop an undo. */
    if (app == NULL || app->borrows.count == 0 ||
        p->command->type == MU_CMD_DEPLOYMENT_STOP ||
        (c->from != NULL && mu_pairs_equal(&c->from->borrows, &app->borrows) &&
         (c->from->disk_count > 0 || app->disk_count == 0))) {
        return 0;
    }
    const struct sched_home *site = NULL;
    int rc = app->disk_count > 0 ? check_host(s, app->id, &site, &o->err) : 0;
    for (size_t i = 0; i < app->borrows.count && rc == 0; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        rc = check_borrow(s, p, c, &b, &o->err);
        rc = rc == 0 ? check_host(s, b.lender, &site, &o->err) : rc;
    }
    o->path = rc != 0 ? "/borrows" : o->path;
    return rc;
}

int borrow_check_changes(const struct scheduler *s,
                         const struct proposal *p,
                         struct outcome *o)
{
    int rc = 0;
    for (size_t i = 0; i < p->deployment->change_count && rc == 0; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        rc = check_borrower(s, p, c, o);
        rc = rc == 0 ? check_lender(s, p, c, o) : rc;
        o->app_id = rc != 0 ? c->app_id : o->app_id;
    }
    return rc;
}

int borrow_check_unused(const struct scheduler *s,
                        const char *lender,
                        const char *volume,
                        struct outcome *o)
{
    const char *borrower = find_borrower(s, NULL, lender, volume);
    return borrower == NULL
               ? 0
               : refuse_lender(s, MU_E_CONFLICT, lender, borrower,
                               "its data cannot be deleted. Remove that mount first.", o);
}

int borrow_check_given_up(const struct scheduler *s,
                          const struct proposal *p,
                          struct outcome *o)
{
    for (size_t i = 0; i < p->given_up.count; i++) {
        const struct sched_home *h = home_get(s, p->given_up.v[i]);
        /* Such a home lends nothing, and the borrowers wait until it is gone. */
        if (h->is_missing || !h->has_data || h->restore.count > 0 ||
            (!h->is_wanted && lending_home_of(s, h->app_id) == NULL)) {
            continue;
        }
        if (p->wipes) {
            if (borrow_check_unused(s, h->app_id, NULL, o) != 0) {
                return MU_E_CONFLICT;
            }
            continue;
        }
        /* A running borrower would go on with the data that the restore replaces. */
        mu_omap_foreach (e, &s->borrowers) {
            const struct sched_app *a = app_get(s, e->key);
            if (plug_borrows_from(a->def, h->app_id, NULL) && a->tasks.count > 0) {
                return refuse_lender(
                    s, MU_E_CONFLICT, h->app_id, a->id,
                    plug_has_project(a->def)
                        ? "its data cannot be replaced. Stop the service first."
                        : "its data cannot be replaced. Scale the app that uses the "
                          "volume to 0 first.",
                    o);
            }
        }
    }
    return 0;
}

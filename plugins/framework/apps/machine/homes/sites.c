/* See sites.h. The texts name a borrower only if it is a service of the same Compose
 * project, because the user may not be allowed to see other apps. */
#include "machine/homes/sites.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/volumes.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/fit.h"
#include "machine/homes/resources.h"
#include "machine/homes/rows.h"
#include "machine/hosts/request.h"
#include "machine/hosts/room.h"
#include "machine/machine.h"

enum { SITES_NAMED_MAX = 8, SITES_BORROWERS_MAX = 100 };

struct site_search {
    const struct scheduler *s;
    const struct site_request *in;
    const struct mu_app *def;
    const struct sched_home *old; /* NULL: none is replaced */
    MU_VEC(struct constraint_place) others;
    struct mu_prng prng;
    struct scheduler_reply *best;
    int best_rank;
    int64_t best_mem_milli;
    struct mu_buf *why;
    size_t refusals;
    char misfit[MU_APP_ID_MAX + MATCH_TEXT_MAX + 100]; /* of describe_misfit() */
};

/* ---- the app ---- */

/* A release would judge the pause as its own failure, and its jobs need the volumes. The
 * undo of a change of volumes needs those that the new home would lack. */
static bool is_changing(const struct sched_app *a)
{
    if (a->deployment == NULL) {
        return false;
    }
    const struct scheduler_change *c = &a->deployment->changes[a->change];
    bool is = c->is_release && a->deployment->release.halt != HALT_PAUSED;
    for (size_t i = 0; c->from != NULL && i < c->from->disk_count; i++) {
        is = is || c->from->disk_count != a->def->disk_count ||
             plug_disk_at(a->def, c->from->disks[i].container_path) == NULL;
    }
    return is;
}

static bool may_replace(const struct site_search *x)
{
    const struct sched_home *h = x->old;
    if (is_changing(app_get(x->s, h->app_id))) {
        (void)mu_buf_printf(x->why,
                            "A deployment is changing %s. Wait for it to finish, or run "
                            "'muster deployment cancel %s'.",
                            h->app_id, h->app_id + 1);
        return false;
    }
    const struct known_host *host = mu_omap_get(&x->s->hosts.all, h->agent_id.s);
    if (host != NULL && (host->all.abilities & MU_CAN_KEEP) == 0 && !x->in->force) {
        (void)mu_buf_printf(x->why,
                            "%s would not keep the replaced data. Give its agent a "
                            "--volume_retention, or add --force --allow-data-loss.",
                            h->host);
        return false;
    }
    struct home_row r;
    bool may = true;
    home_row_make(h, &r);
    for (size_t i = 0; may && i < r.row.volume_count; i++) {
        may = plug_disk_at(x->def, r.volumes[i].container_path) != NULL;
        if (!may) {
            mu_auto_free char *name =
                plug_volume_name(x->def, r.volumes[i].container_path);
            (void)mu_buf_printf(
                x->why,
                "The instance would lose its dropped volume '%s'. Add that to the "
                "definition again, or run \"muster volume delete '%s'\".",
                name, r.volumes[i].persistence_id);
        }
    }
    home_row_release(&r);
    return may;
}

/* ---- one agent ---- */

static struct match_request request_for(const struct site_search *x,
                                        const struct mu_app *def,
                                        const struct mu_offer *agent,
                                        const struct mu_resources *room)
{
    struct match_request in = hosts_request(x->s, def, agent);
    in.placed = x->others.v;
    in.placed_count = def == x->def ? x->others.count : 0;
    in.free = room;
    /* The data is there, or the user has named the host for it. */
    in.is_tied = x->in->agent_id[0] != '\0' ||
                 (x->old != NULL && strcmp(x->old->agent_id.s, agent->agent_id.s) == 0);
    return in;
}

/* Does an app other than the one that moves have data on another agent? */
static bool
has_data_elsewhere(const struct site_search *x, const char *app_id, const char *agent_id)
{
    bool has = false;
    for (const struct sched_home *h = homes_first(x->s, app_id); h != NULL;
         h = homes_next(x->s, h)) {
        has = has || (h->state != HOME_GIVEN_UP && !h->is_missing &&
                      home_may_have_data(h) && strcmp(h->agent_id.s, agent_id) != 0);
    }
    return has && strcmp(app_id, x->def->id) != 0;
}

static bool would_be_apart(const struct site_search *x,
                           const struct mu_app *user,
                           const char *agent_id)
{
    bool would = user->disk_count > 0 && has_data_elsewhere(x, user->id, agent_id);
    for (size_t i = 0; i < user->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(user, i);
        would = would || has_data_elsewhere(x, b.lender, agent_id);
    }
    return would;
}

/* The result is valid until the next call. */
static const char *
describe_misfit(struct site_search *x, const struct mu_app *user, const char *reason)
{
    size_t len = (size_t)(strrchr(user->id, '/') - user->id) + 1;
    if (reason[0] == '\0' || !plug_is_compose_service(user) || len == 1 ||
        strncmp(user->id, x->def->id, len) != 0) {
        return "an app that shares the volumes would not fit there (--force accepts "
               "that)";
    }
    (void)snprintf(
        x->misfit, sizeof(x->misfit),
        "%s shares the volumes, and would not fit there: %s (--force accepts that)",
        user->id, reason);
    return x->misfit;
}

/* Return why a user of the volumes could not run on the agent, or NULL. */
static const char *users_obstacle(struct site_search *x,
                                  const struct mu_offer *agent,
                                  struct mu_resources *room)
{
    if (would_be_apart(x, x->def, agent->agent_id.s)) {
        return "the app would wait for its shared volumes on another host (--force "
               "accepts that)";
    }
    mu_omap_foreach (e, &x->s->borrowers) {
        const struct mu_app *def = app_definition(x->s, e->key);
        if (!plug_borrows_from(def, x->def->id, NULL)) {
            continue;
        }
        if (would_be_apart(x, def, agent->agent_id.s)) {
            return "an app that shares the volumes would wait for its other volumes on "
                   "another host (--force accepts that)";
        }
        /* A borrower with volumes of its own has its room in its home. */
        for (uint32_t i = 0;
             def->disk_count == 0 && i < def->instances && i < SITES_BORROWERS_MAX; i++) {
            const struct match_request in = request_for(x, def, agent, room);
            struct match_result m;
            match_offer(&in, &x->prng, &m);
            bool fits = m.matched && mu_resources_subtract(room, &m.resources, NULL) == 0;
            const char *misfit = fits ? NULL : describe_misfit(x, def, m.text);
            match_result_release(&m);
            if (misfit != NULL) {
                return misfit;
            }
        }
    }
    return NULL;
}

static void refuse_site(struct site_search *x, const char *host, const char *text)
{
    if (x->refusals++ < SITES_NAMED_MAX) {
        (void)mu_buf_printf(x->why, " %s: %s.", host, text);
    }
}

/* The home's own agent is best. Then come the agents where all users can run. Among
 * equals, a disk with free space decides, and then free memory. */
static void rank_site(struct site_search *x,
                      const struct mu_offer *agent,
                      bool is_own,
                      struct mu_resources *room)
{
    const struct match_request in = request_for(x, x->def, agent, room);
    const struct home_owner owner = {roles_of_app(x->s, x->def), x->s->cfg.principal, "-",
                                     "-", x->in->roots};
    struct home_match m;
    home_match_offer(&in, &owner, &x->prng, &m);
    bool fits =
        m.result.matched && mu_resources_subtract(room, &m.result.resources, NULL) == 0;
    const char *obstacle = !fits    ? m.result.text
                           : is_own ? NULL
                                    : users_obstacle(x, agent, room);
    const struct mu_resource *mem = mu_resources_find(room, "mem", "*");
    int64_t mem_milli = mem != NULL ? mem->scalar_milli : 0;
    bool has_space = !room_is_low_for_volumes(x->s, x->def, agent->agent_id.s);
    int rank = 1 + 4 * is_own + 2 * (obstacle == NULL) + has_space;
    if (!fits || (obstacle != NULL && !x->in->force)) {
        refuse_site(x, agent->hostname, obstacle);
    } else if (rank > x->best_rank ||
               (rank == x->best_rank && mem_milli > x->best_mem_milli)) {
        x->best_rank = rank;
        x->best_mem_milli = mem_milli;
        mu_text_set(&x->best->agent_id, agent->agent_id.s);
        mu_pairs_release(&x->best->disk_roots);
        home_list_roots(&m.reserved, &x->best->disk_roots);
    }
    home_match_release(&m);
}

static void on_site(void *arg, const void *row)
{
    struct site_search *x = arg;
    const struct mu_agent_row *a = row;
    if (x->in->agent_id[0] != '\0' && strcmp(x->in->agent_id, a->id) != 0) {
        return;
    }
    const struct known_host *host = mu_omap_get(&x->s->hosts.all, a->id);
    bool is_own = x->old != NULL && strcmp(x->old->agent_id.s, a->id) == 0;
    const char *obstacle =
        is_own && x->in->must_leave        ? "the instance is there already"
        : host == NULL || !a->connected    ? "its agent is not connected"
        : !leaving_takes_tasks(x->s, host) ? "it is drained, or takes no tasks"
        : (host->all.abilities & MU_CAN_KEEP) == 0
            ? "its agent keeps no volumes, and needs a --volume_retention"
            : NULL;
    if (obstacle != NULL) {
        refuse_site(x, a->hostname, obstacle);
        return;
    }
    struct mu_resources room = {0};
    mu_resources_copy(&room, a->total_detailed);
    /* An agent may have returned with less than its tasks use. */
    if (mu_resources_subtract(&room, a->used_detailed, NULL) < 0) {
        mu_resources_release(&room);
    }
    /* These homes are cleared before the new one is made. */
    for (const struct sched_home *h = homes_first(x->s, x->def->id); h != NULL;
         h = homes_next(x->s, h)) {
        if (h == x->old || h->state == HOME_GIVEN_UP) {
            home_add_freed(a->total_detailed, h->id.s, &room);
        }
    }
    rank_site(x, &host->all, is_own, &room);
    mu_resources_release(&room);
}

int sites_choose(const struct scheduler *s,
                 const struct site_request *in,
                 struct scheduler_reply *out,
                 struct mu_buf *why)
{
    struct site_search x = {.s = s,
                            .in = in,
                            .def = app_definition(s, in->app_id),
                            .old = home_of_row(s, in->app_id, in->replaced),
                            .best = out,
                            .why = why};
    if (x.def == NULL || (x.old == NULL && in->replaced[0] != '\0')) {
        (void)mu_buf_printf(why, "%s has no such instance.", in->app_id);
        return MU_E_NOT_FOUND;
    }
    if (x.old != NULL && !x.old->is_missing && !may_replace(&x)) {
        return MU_E_CONFLICT;
    }
    if (x.def->disk_count == 0) {
        (void)mu_buf_printf(why, "%s has no persistent volume.", in->app_id);
        return MU_E_CONFLICT;
    }
    for (const struct sched_home *h = homes_first(s, in->app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h != x.old && h->is_wanted && !h->is_missing) {
            MU_VEC_PUSH(&x.others, ((struct constraint_place){h->host, &h->attributes}));
        }
    }
    mu_prng_seed(&x.prng, 1);
    (void)mu_buf_printf(why, "There is no place for the instance of %s.", in->app_id);
    if (s->cfg.query_master != NULL) {
        (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, NULL, on_site, &x);
    }
    if (x.refusals == 0) {
        (void)mu_buf_puts(why, " No such agent is connected.");
    } else if (x.refusals > SITES_NAMED_MAX) {
        (void)mu_buf_printf(why, " Other hosts that do not fit: %zu.",
                            x.refusals - SITES_NAMED_MAX);
    }
    MU_VEC_RELEASE(&x.others);
    return x.best_rank > 0 ? 0 : MU_E_CONFLICT;
}

/* ---- homes that should move ---- */

/* The agent may have got other attributes since the home was made. */
static struct constraint_place place_of_home(const struct scheduler *s,
                                             const struct sched_home *h)
{
    const struct known_host *host = mu_omap_get(&s->hosts.all, h->agent_id.s);
    return (struct constraint_place){h->host, host != NULL ? &host->all.attributes
                                                           : &h->attributes};
}

static bool is_settled(const struct sched_home *h)
{
    return h->is_wanted && h->state == HOME_MADE && !h->is_missing;
}

bool sites_is_misplaced(const struct scheduler *s, const struct sched_home *h)
{
    const struct mu_app *def = app_definition(s, h->app_id);
    if (def == NULL || def->constraint_count == 0 || !is_settled(h)) {
        return false;
    }
    /* Of two homes that must not share a host, only the later one has to move. */
    MU_VEC(struct constraint_place) earlier = {0};
    for (const struct sched_home *o = homes_first(s, h->app_id); o != h;
         o = homes_next(s, o)) {
        if (is_settled(o)) {
            MU_VEC_PUSH(&earlier, place_of_home(s, o));
        }
    }
    const struct constraint_place place = place_of_home(s, h);
    bool is = false;
    for (size_t i = 0; i < def->constraint_count; i++) {
        /* GROUP_BY depends on the order of the launches, which is not known. */
        const struct mu_constraint *c = &def->constraints[i];
        is = is || !constraint_allows(c, def->instances, &place, earlier.v,
                                      c->op == MU_OP_GROUP_BY ? 0 : earlier.count);
    }
    MU_VEC_RELEASE(&earlier);
    return is;
}

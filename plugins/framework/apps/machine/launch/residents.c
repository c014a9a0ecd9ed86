/* See residents.h. An instance starts in an existing home that has no task, if possible.
 * A new home is only made if the app has fewer homes than it wants instances. Otherwise
 * an instance whose host is down would start somewhere else, without its data. */
#include "machine/launch/residents.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/app_engine.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "jobs/calls.h"
#include "launch/runtime.h"
#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/homes/holders.h"
#include "machine/homes/homes.h"
#include "machine/homes/lending.h"
#include "machine/homes/numbers.h"
#include "machine/homes/resize.h"
#include "machine/homes/resources.h"
#include "machine/homes/restore.h"
#include "machine/hosts/request.h"
#include "machine/launch/launches.h"
#include "machine/machine.h"
#include "machine/orphans/wait.h"
#include "machine/roles.h"
#include "views/runtimes.h"

static bool is_empty(const struct sched_home *h)
{
    return h->is_wanted && h->task == NULL;
}

/* The offer contains h, which proves that h exists. The instance uses all of
 * h->resources, except the volumes that def has dropped. */
static void take_home(struct scheduler *s,
                      struct sched_home *h,
                      const struct mu_app *def,
                      const struct sched_offer *o,
                      struct match_result *out)
{
    if (h->state != HOME_MADE) {
        home_move(s, h, HOME_MADE);
    }
    h->is_missing = h->is_lost = false;
    /* The agent's id may have changed, if the host was reinstalled but kept its
     * volumes. */
    h->agent_id = o->offer.agent_id;
    mu_text_set(&h->host, o->offer.hostname);
    out->matched = true;
    home_select_mounted(&h->resources, def, &out->resources);
    out->ports.count = h->port_count;
    out->ports.host = mu_xcalloc(h->port_count + 1, sizeof(*out->ports.host));
    memcpy(out->ports.host, h->ports, h->port_count * sizeof(*h->ports));
}

static void make_home(struct sched_home *h, struct sched_offer *o, struct home_match *m)
{
    h->agent_id = o->offer.agent_id;
    mu_text_set(&h->host, o->offer.hostname);
    mu_pairs_copy(&h->attributes, &o->offer.attributes);
    mu_resources_copy(&h->resources, &m->reserved);
    h->port_count = m->result.ports.count;
    free(h->ports);
    h->ports = m->result.ports.host;
    m->result.ports.host = NULL;
    int rc = mu_resources_subtract(&o->free, &m->result.resources, NULL);
    MU_ASSERT(rc == 0); /* home_match_offer() chose these resources from o->free */
    if (o->launch == NULL) {
        o->launch = MU_NEW(struct launch);
        o->launch->offer_id = o->offer.id;
    }
    mu_strings_add(&o->launch->homes, h->key);
}

/* Reserve resources for h, which waits for room beside its kept volumes. */
static enum resident_answer make_restored(struct scheduler *s,
                                          struct sched_home *h,
                                          struct sched_offer *o,
                                          const struct match_request *in,
                                          struct match_result *out)
{
    struct home_match m;
    restore_match_offer(s, h, in, &m);
    bool matched = m.result.matched;
    if (matched) {
        home_move(s, h, HOME_PLANNED);
        make_home(h, o, &m);
        s->demand.new_work |= h->is_switched; /* the replaced home can go */
    } else {
        out->reason = m.result.reason;
        out->yields = m.result.yields;
        out->missed_port = m.result.missed_port;
        memcpy(out->text, m.result.text, sizeof(out->text));
    }
    home_match_release(&m);
    return matched ? RESIDENT_MAKING : RESIDENT_REFUSED;
}

static void serve_switched(struct scheduler *s,
                           struct sched_home *h,
                           const struct mu_app *def,
                           struct sched_offer *o)
{
    if (restore_needs_room(h)) {
        /* The switch has checked the constraints. By now, the data is on this host. */
        struct mu_app plain = *def;
        plain.constraint_count = 0;
        struct match_request in = hosts_request(s, &plain, &o->offer);
        in.free = &o->free;
        struct match_result unused = {0};
        (void)make_restored(s, h, o, &in, &unused);
    } else if ((!h->is_wanted || lending_must_wait(s, def)) &&
               home_volume_is_in(&o->free, h->id.s) &&
               !holders_await_data(s, h, &o->offer)) {
        home_move(s, h, HOME_MADE);
        h->has_data = true;
        restore_end(s, h);
    }
}

void resident_serve_switched(struct scheduler *s, struct sched_offer *o)
{
    for (const struct mu_omap_entry *e = s->homes.all.first;
         e != NULL && s->homes.may_restore; e = e->next) {
        struct sched_home *h = e->value;
        const struct mu_app *def = h->is_switched ? app_definition(s, h->app_id) : NULL;
        if (def != NULL && def->disk_count > 0 && restore_fits(s, h, &o->offer)) {
            serve_switched(s, h, def, o);
        }
    }
}

/* The apps that share a volume must follow it. So do not create it on a native host if
 * one of them belongs on a host with an engine. */
static bool suits_borrowers(const struct scheduler *s,
                            const char *lender,
                            const struct mu_offer *agent,
                            struct match_result *out)
{
    if ((agent->runtimes & MU_RUNTIME_NATIVE) == 0) {
        return true;
    }
    mu_omap_foreach (e, &s->borrowers) {
        const struct mu_app *def = app_definition(s, e->key);
        if (def == NULL || !plug_borrows_from(def, lender, NULL)) {
            continue;
        }
        const struct match_request in = hosts_request(s, def, agent);
        struct match_result m = {0};
        if (!match_kind(&in, &m) && m.needs_engine) {
            *out = (struct match_result){.reason = m.reason, .needs_engine = true};
            (void)snprintf(out->text, sizeof(out->text),
                           "%.80s shares the volume: %.290s", def->id, m.text);
            return false;
        }
    }
    return true;
}

struct engine_job_search {
    const char *lender, *host;
    struct match_result *out;
    bool is_found;
};

static void on_borrowing_job(void *arg, const struct job_row *row)
{
    struct engine_job_search *x = arg;
    const struct mu_app *task = row->job->task;
    MU_AUTO_BUF(setting, 4096);
    if (x->is_found || !plug_borrows_from(task, x->lender, NULL) ||
        !plug_app_is_docker(task) || !plug_app_needs_engine(task, &setting)) {
        return;
    }
    x->is_found = true;
    *x->out = (struct match_result){.reason = MATCH_CONSTRAINT, .needs_engine = true};
    (void)snprintf(x->out->text, sizeof(x->out->text),
                   "the job %.80s shares the volume: %.160s needs Docker, and %.60s is a "
                   "native host",
                   row->job->id, mu_buf_str(&setting), x->host);
}

/* Like suits_borrowers(), for jobs. But a job must not keep the lender from starting at
 * all, so it only counts if the lender may use a host with an engine. */
static bool suits_borrowing_jobs(const struct scheduler *s,
                                 const struct mu_app *lender,
                                 const struct mu_offer *agent,
                                 struct match_result *out)
{
    if ((agent->runtimes & MU_RUNTIME_NATIVE) == 0 || s->cfg.find_jobs == NULL ||
        s->cfg.query_master == NULL) {
        return true;
    }
    void *instance = NULL;
    const struct job_calls *calls = s->cfg.find_jobs(s->cfg.explain_arg, &instance);
    struct runtime_engines engines = {.app = lender};
    struct engine_job_search x = {lender->id, agent->hostname, out, false};
    /* After an error of either view, the volume may go anywhere. */
    (void)s->cfg.query_master(s->cfg.explain_arg, PLUG_Q_ENGINE_HOSTS, NULL,
                              runtime_note_engine, &engines);
    if (calls != NULL && engines.has_other_host) {
        (void)calls->jobs(instance, NULL, SIZE_MAX, on_borrowing_job, &x);
    }
    return !x.is_found;
}

enum resident_answer resident_make_new(struct scheduler *s,
                                       const struct sched_app *a,
                                       struct sched_offer *o,
                                       const struct match_request *in,
                                       struct match_result *out)
{
    const char *role = roles_of_app(s, in->app);
    if (strcmp(role, roles_of_offer(s, &o->offer)) != 0) {
        /* There is no text, as in try_place(). */
        out->reason = MATCH_ROLE;
        return RESIDENT_REFUSED;
    }
    const struct sched_home *anchor = lending_anchor(s, a->id);
    if (anchor != NULL && strcmp(anchor->agent_id.s, o->offer.agent_id.s) != 0) {
        out->reason = MATCH_RESERVATION;
        return RESIDENT_REFUSED;
    }
    if (!suits_borrowers(s, a->id, &o->offer, out) ||
        (anchor == NULL && !suits_borrowing_jobs(s, in->app, &o->offer, out))) {
        return RESIDENT_REFUSED;
    }
    struct match_request request = *in;
    request.is_tied = anchor != NULL;
    struct mu_uuid id;
    ids_draw(s, numbers_find_free(s, a->id), &id);
    const struct home_owner owner = {role, s->cfg.principal, s->framework_id.s, id.s,
                                     NULL};
    struct home_match m;
    home_match_offer(&request, &owner, &s->prng, &m);
    bool matched = m.result.matched;
    if (matched) {
        struct sched_home *h = home_add(s, a->id, &id);
        h->is_hidden = home_must_hide(in->app);
        make_home(h, o, &m);
    } else {
        out->reason = m.result.reason;
        out->yields = m.result.yields;
        out->missed_port = m.result.missed_port;
        memcpy(out->text, m.result.text, sizeof(out->text));
    }
    home_match_release(&m);
    return matched ? RESIDENT_MAKING : RESIDENT_REFUSED;
}

static void note_abilities(struct scheduler *s,
                           const struct sched_app *a,
                           const struct sched_offer *o)
{
    for (struct sched_home *h = homes_first(s, a->id); h != NULL; h = homes_next(s, h)) {
        if (strcmp(h->agent_id.s, o->offer.agent_id.s) == 0) {
            h->abilities = o->offer.abilities;
            h->runtimes = o->offer.runtimes;
        }
    }
}

enum resident_answer resident_match(struct scheduler *s,
                                    struct sched_app *a,
                                    struct sched_offer *o,
                                    const struct match_request *in,
                                    struct match_result *out,
                                    struct sched_home **out_home)
{
    *out = (struct match_result){0};
    note_abilities(s, a, o);
    /* A home that exists decides the host. resident_make_new() asks again for a new one.
     */
    struct match_request tied = *in;
    tied.is_tied = true;
    if (!match_kind(&tied, out) || !match_network(in, out)) {
        return RESIDENT_REFUSED;
    }
    const struct sched_home *waiting = NULL;
    struct sched_home *restored = NULL;
    uint32_t wanted = 0;
    for (struct sched_home *h = homes_first(s, a->id); h != NULL; h = homes_next(s, h)) {
        wanted += h->is_wanted;
        if (restore_needs_room(h)) {
            restored = restore_fits(s, h, &o->offer) ? h : restored;
        } else if (is_empty(h) && h->state != HOME_PLANNED && !home_is_held(h) &&
                   !(in->app->holds_only && holders_await_data(s, h, &o->offer))) {
            const struct resize_offer r = {&o->offer, &o->free, &o->changes};
            enum resize_answer answer = resize_for_launch(s, h, in->app, &r);
            if (answer == RESIZE_READY) {
                take_home(s, h, resize_launch_def(a, h), o, out);
                *out_home = h;
                return RESIDENT_READY;
            }
            if (answer == RESIZE_ASKED) {
                return RESIDENT_MAKING;
            }
        }
        waiting = is_empty(h) ? h : waiting;
    }
    if (restored != NULL) {
        return make_restored(s, restored, o, in, out);
    }
    struct goal g;
    goal_of(a, &g);
    if (wanted >= g.count) {
        out->reason = MATCH_RESERVATION;
        (void)snprintf(out->text, sizeof(out->text),
                       "its volumes are on %.60s, the offer is for %.60s",
                       waiting != NULL ? waiting->host : "another host", in->place.host);
        return RESIDENT_REFUSED;
    }
    if (orphans_hold_volumes(s, in->app)) {
        out->reason = MATCH_RESERVATION;
        return RESIDENT_REFUSED;
    }
    return RESIDENT_HOMELESS;
}

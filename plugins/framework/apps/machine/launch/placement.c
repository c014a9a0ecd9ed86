/* All offers of a round are matched together, in several passes. In each pass an offer
 * takes at most one instance of each waiting app, unless the app prefers emptier hosts
 * (launch/spread.h). Apps that need the same resources wait in one list, called a need
 * (launch/needs.h). If the first app of a need does not fit into an offer, no other app
 * of that need fits. The first passes place only replacements (launch/vacancies.h). */
#include "machine/launch/placement.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/applying/owners.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "containers/images/ids.h"
#include "containers/partners.h"
#include "domain/task_patch.h"
#include "launch/constraints.h"
#include "launch/env.h"
#include "launch/matcher.h"
#include "launch/ports.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/ahead.h"
#include "machine/homes/holders.h"
#include "machine/homes/homes.h"
#include "machine/homes/lending.h"
#include "machine/homes/numbers.h"
#include "machine/homes/resize.h"
#include "machine/hosts/request.h"
#include "machine/launch/launches.h"
#include "machine/launch/needs.h"
#include "machine/launch/offers.h"
#include "machine/launch/partners.h"
#include "machine/launch/queue.h"
#include "machine/launch/residents.h"
#include "machine/launch/spread.h"
#include "machine/machine.h"
#include "machine/moves/moves.h"
#include "machine/orphans/wait.h"
#include "machine/roles.h"
#include "machine/states.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/executor_info.h"
#include "machine/tasks/pod_info.h"
#include "machine/tasks/tasks.h"

/* See sched_offers.work_left. */
#define WORK_PER_MATCH 150
#define WORK_PER_SKIP 3
#define WORK_PER_TASK 800
#define WORK_PER_SORTED 15 /* GROUP_BY sorts the app's instances for each match */

/* The result of comparing one offer with one need. */
struct cell {
    bool blocked;   /* do not try this offer again */
    uint8_t reason; /* 0, or 1 + the match_reason of the last refusal */
};

struct candidate { /* apps with the same needs */
    struct need *need;
    struct {
        struct constraint_place *v;
        size_t count, cap;
    } placed;        /* where the app's instances are; only for an app with constraints */
    bool has_placed; /* `placed` borrows from tasks, so it is valid only in one step */
    struct spread_need spread;
};

/* An instance that was placed. */
struct use {
    struct launch_entry *entry;
    size_t offer, candidate;
};

struct round {
    struct scheduler *s;
    struct {
        struct candidate *v;
        size_t count, cap;
    } candidates;
    struct cell *cells; /* offers x candidates */
    struct {
        struct use *v;
        size_t count, cap;
    } uses;
    size_t next_cell;         /* of the current pass */
    bool has_progress;        /* in the current pass */
    bool is_for_replacements; /* the current pass */
    struct spread_round spread;
};

enum attempt { ATTEMPT_PLACED, ATTEMPT_REFUSED, ATTEMPT_PASSED_OVER };

static struct launch_entry *next_in_line(const struct need *n)
{
    struct mu_list *first = mu_list_first(&n->apps);
    MU_ASSERT(first != NULL);
    return mu_list_entry(first, struct launch_entry, in_need);
}

static void move_to_end(struct need *n, struct launch_entry *e)
{
    mu_list_remove(&e->in_need);
    mu_list_append(&n->apps, &e->in_need);
}

/* An instance of a resident app stays in its home, even while it does not run. So the
 * app's constraints are evaluated against its homes instead of its tasks. */
static void find_homes(const struct scheduler *s, struct candidate *c, const char *app_id)
{
    MU_VEC_CLEAR(&c->placed);
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h->is_wanted) {
            struct constraint_place place = {h->host, &h->attributes};
            MU_VEC_PUSH(&c->placed, place);
        }
    }
}

/* Collect the instances that the app's constraints are evaluated against. These instances
 * run the current configuration, have not ended, are not inactive, and need not leave
 * their agents. */
static void find_placed(const struct scheduler *s, struct candidate *c)
{
    const struct launch_entry *entry = next_in_line(c->need);
    const struct sched_app *a = mu_container_of(entry, const struct sched_app, launch);
    MU_VEC_CLEAR(&c->placed);
    c->has_placed = true;
    if (!room_depends_on_others(entry->def)) {
        return;
    }
    if (entry->def->disk_count > 0) {
        find_homes(s, c, a->id);
        return;
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        /* Canaries come in addition, so they take no place from the old version. */
        bool is_extra = a->is_held_back && entry->def != a->def && !t->is_old;
        if (t->phase == TASK_ENDED || t->inactive || t->is_leaving || is_extra ||
            wanted_version(t) < entry->def->last_config_ms) {
            continue;
        }
        struct constraint_place place = {t->host->name, &t->host->attributes};
        MU_VEC_PUSH(&c->placed, place);
    }
}

/* Mark the needs in which a replacement waits. Returns true if there is one. */
static bool mark_replacements(struct scheduler *s)
{
    bool has_any = false;
    mu_omap_foreach (e, &s->vacancies.by_app) {
        struct need *n = app_get(s, e->key)->launch.need;
        if (n != NULL) {
            n->has_replacement = has_any = true;
        }
    }
    return has_any;
}

struct round *placement_begin(struct scheduler *s)
{
    struct round *r = MU_NEW(struct round);
    r->s = s;
    r->is_for_replacements = s->queue.waiting.count > 1 && mark_replacements(s);
    s->offers.passes++;
    mu_omap_foreach (e, &s->needs) {
        struct candidate c = {.need = e->value};
        /* A need is normally freed when its last app leaves. Hold the need, because the
         * round still uses it after placing the last instance. */
        needs_hold(c.need);
        MU_VEC_PUSH(&r->candidates, c);
    }
    /* Shuffle the needs, so that none of them always gets the offers first. */
    for (size_t i = r->candidates.count; i > 1; i--) {
        size_t k = (size_t)mu_prng_below(&s->prng, i);
        struct candidate c = r->candidates.v[i - 1];
        r->candidates.v[i - 1] = r->candidates.v[k];
        r->candidates.v[k] = c;
    }
    r->cells = mu_xcalloc(s->offers.in_round * r->candidates.count, sizeof(*r->cells));
    return r;
}

/* Choose the time in the id of the next task. This time never decreases, even if the
 * clock is set back, so ids stay unique. `home` may be NULL. */
static void advance_task_time(struct scheduler *s, const struct sched_home *home)
{
    int64_t ms = s->now.wall_ms;
    /* The tasks of one home must have different times, because a new leader finds the
     * latest of them by its time (homes_connect()). */
    if (home != NULL && ms <= home->last_staged_ms) {
        ms = home->last_staged_ms + 1;
    }
    if (ms > s->launches.last_task_ms) {
        s->launches.last_task_ms = ms;
        s->launches.task_seq = 0;
    }
}

static void make_id(struct scheduler *s, const struct mu_app *app, struct mu_task_id *out)
{
    struct mu_uuid uuid;
    mu_uuid_make_time(s->launches.last_task_ms, s->launches.task_seq++,
                      mu_prng_next(&s->prng), &uuid);
    app_task_id_make(app, &uuid, out);
}

static struct sched_task *make_task(struct scheduler *s,
                                    struct sched_app *a,
                                    const struct mu_app *def,
                                    const struct sched_offer *o)
{
    struct mu_task_id id;
    make_id(s, def, &id);
    struct sched_task *t = task_add(s, a, id.s);
    agents_add_task(s, t, &o->offer.agent_id, o->offer.hostname, o->offer.ip,
                    &o->offer.attributes);
    t->def = mu_app_ref(def);
    t->version_ms = t->def->version_ms;
    t->is_old = wanted_is_old(t);
    /* This is the time in the task's id. */
    t->staged_ms = s->launches.last_task_ms;
    t->state = MU_TASK_STAGING;
    t->phase = TASK_PREPARING;
    if (partners_are_needed(def)) {
        /* A home may launch another version than the one that has matched. Without a
         * partner, that task is killed. */
        const struct sched_task *partner = partners_find(s, def, o->offer.agent_id.s);
        task_edit_rare(t)->partner = mu_xstrdup(partner != NULL ? partner->id : "");
    }
    t->is_of_this_leader = true;
    listeners_begin(s, t);
    if (t->def->pod != NULL) {
        containers_create(&t->containers, t->def->pod, s->now.wall_ms);
    }
    return t;
}

/* Does the app have a GROUP_BY constraint? Such a constraint keeps the groups balanced.
 * So when one group gets an instance, agents of other groups may become acceptable
 * again. */
static bool is_grouped(const struct mu_app *app)
{
    bool yes = false;
    for (size_t i = 0; i < app->constraint_count; i++) {
        yes = yes || app->constraints[i].op == MU_OP_GROUP_BY;
    }
    return yes;
}

/* A task description (mu_task_info) consists of dozens of small allocations, and the
 * instances of an app differ in few of them. So derive it from an earlier description of
 * the app if possible. The caller owns one reference to the result. */
static const struct mu_task_info *describe_task(const struct scheduler *s,
                                                struct launch_model *model,
                                                const struct task_place *place,
                                                struct mu_resources *resources)
{
    bool is_like = model->def == place->app && model->info->executor == NULL &&
                   !place->has_number && !partners_are_needed(place->app) &&
                   place->app->borrows.count == 0 &&
                   plug_image_id_of(place->app) == NULL &&
                   model->enforces_role == place->enforces_role &&
                   strcmp(model->info->framework_id.s, place->framework_id.s) == 0;
    const struct mu_task_info *info =
        is_like ? task_info_build_like(model->info, place, resources) : NULL;
    if (info != NULL) {
        return info;
    }
    struct mu_task_info *built = app_task_build(place, resources);
    if (place->app->borrows.count > 0) {
        const struct sched_home *site =
            lending_find(s, place->app, &built->borrowed_volumes, NULL);
        MU_ASSERT(site != NULL); /* try_place() has found the volumes */
    }
    if (partners_are_needed(place->app)) {
        mu_pairs_add(&built->labels, PLUG_LABEL_PARTNER,
                     task_rare(task_get(s, place->task_id.s))->partner);
    }
    const char *earlier = digests_earlier_id(app_get(s, place->app->id), place->app);
    if (earlier != NULL) {
        mu_pairs_set(&built->labels, PLUG_LABEL_EARLIER_IMAGE, earlier);
    } else if (plug_image_id_of(place->app) != NULL) {
        mu_auto_free char *since =
            mu_xasprintf("%lld", (long long)place->app->last_config_ms);
        mu_pairs_set(&built->labels, PLUG_LABEL_IMAGE_SINCE, since);
    }
    info = built;
    MU_AUTO_BUF(patch, TASK_PATCH_MAX);
    /* Thousands of launches may wait for the registry, so they share memory even now. */
    if (is_like && task_patch_make(model->info, info, &patch)) {
        mu_task_info_unref(info);
        return task_patch_apply(model->info, place->task_id.s, patch.data);
    }
    const struct launch_model next = {mu_task_info_ref(info), mu_app_ref(place->app),
                                      place->enforces_role};
    queue_model_release(model);
    *model = next;
    return info;
}

static struct mu_operation describe(const struct scheduler *s,
                                    struct launch_entry *e,
                                    const struct task_place *place,
                                    struct mu_resources *resources)
{
    struct mu_operation out = {.type = MU_OPERATION_LAUNCH};
    if (place->app->pod != NULL) {
        out.type = MU_OPERATION_LAUNCH_GROUP;
        pod_info_build(place, resources, &out);
    } else {
        const struct mu_task_info *info = describe_task(s, &e->model, place, resources);
        mu_operation_add_task(&out, info);
        mu_task_info_unref(info);
    }
    return out;
}

static bool awaits_successor(const struct launch_entry *e)
{
    return e->move != NULL && MU_ID_EMPTY(e->move->successor);
}

/* Is this the host that a move of the app waits for? */
static bool is_target(const struct launch_entry *e, const struct sched_offer *o)
{
    return awaits_successor(e) && strcmp(e->move->to.s, o->offer.agent_id.s) == 0;
}

/* Does the app wait only for other hosts? Instances that are missing beside a successor
 * may go anywhere. */
static bool wants_other_host(const struct sched_app *a, const struct sched_offer *o)
{
    const struct launch_entry *e = &a->launch;
    return e->def->every_host ? !slots_is_vacant(a, o->offer.agent_id.s)
                              : awaits_successor(e) && e->want == 1 && !is_target(e, o);
}

static void place_instance(struct round *r,
                           struct candidate *c,
                           struct launch_entry *e,
                           struct sched_offer *o,
                           struct match_result *m,
                           struct sched_home *home)
{
    struct scheduler *s = r->s;
    struct sched_app *a = mu_container_of(e, struct sched_app, launch);
    s->offers.work_left -= WORK_PER_TASK;
    advance_task_time(s, home);
    struct sched_task *t = make_task(s, a, resize_launch_def(a, home), o);
    if (home != NULL) {
        numbers_settle(s, home);
        home->last_staged_ms = t->staged_ms;
        t->home = home;
        home->task = t;
    }
    int rc = mu_resources_subtract(&o->free, &m->resources, NULL);
    /* match_offer() chose these resources from o->free, so they are there. */
    MU_ASSERT(rc == 0);
    task_set_ports(t, m->ports.host, m->ports.count);
    struct task_place place = {
        .app = t->def,
        .task_id = task_id_of(t),
        .framework_id = s->framework_id,
        .agent_id = t->agent->id,
        .host = t->host->name,
        .default_user = s->cfg.user,
        .bridge_name = s->cfg.bridge_name,
        .host_ports = m->ports.host,
        .port_count = m->ports.count,
        .enforces_role = roles_is_enforced(s, a->id),
        .has_number = home != NULL,
        .number = home != NULL ? home->number : 0,
    };
    /* All tasks that use the same offer are launched together, because ACCEPT uses up the
     * offer. */
    if (o->launch == NULL) {
        o->launch = MU_NEW(struct launch);
        o->launch->offer_id = o->offer.id;
    }
    struct launch_item item = {.id = task_id_of(t),
                               .operation = describe(s, e, &place, &m->resources)};
    MU_VEC_PUSH(&o->launch->items, item);
    /* For a resident app, try_place() counts the homes instead of the tasks. */
    if (room_depends_on_others(t->def) && home == NULL) {
        struct constraint_place where = {t->host->name, &t->host->attributes};
        MU_VEC_PUSH(&c->placed, where);
    }
    if (is_target(e, o)) {
        e->move->successor = item.id;
    } else {
        a->moving.launched_ms = s->now.mono_ms;
    }
    queue_taken(s, a);
    ahead_on_placed(s, t);
    vacancies_on_placed(s, t);
    if (is_grouped(t->def)) {
        queue_places_changed(s, a);
    }
    task_touch(s, t);
}

static void prepare_match(struct scheduler *s, struct candidate *c)
{
    if (!c->has_placed) {
        find_placed(s, c);
    }
    int64_t each = is_grouped(next_in_line(c->need)->def) ? WORK_PER_SORTED : 1;
    s->offers.work_left -= WORK_PER_MATCH + each * (int64_t)c->placed.count;
    s->stats.matches++;
}

/* No instance starts before its digests are stored. If no host can run the app, nobody is
 * asked for them. So users still need to see what else is wrong with the offer. */
static void refuse_pending(struct scheduler *s,
                           const struct match_request *in,
                           struct match_result *m)
{
    match_offer(in, &s->prng, m);
    if (m->matched) {
        match_result_release(m);
        *m = (struct match_result){.reason = MATCH_RESERVATION};
    }
}

static struct match_request request_of(const struct scheduler *s,
                                       const struct candidate *c,
                                       const struct sched_offer *o)
{
    struct match_request in = hosts_request(s, next_in_line(c->need)->def, &o->offer);
    in.placed = c->placed.v;
    in.placed_count = c->placed.count;
    in.free = &o->free;
    return in;
}

/* A refusal stays until its host answers again or takes no tasks, or until another host
 * has as much to tell. */
static bool replaces_refusal(const struct scheduler *s,
                             const struct need *n,
                             const struct sched_offer *o,
                             enum match_relevance relevance)
{
    const struct known_host *h = mu_omap_get(&s->hosts.all, n->refused_agent.s);
    return relevance >= n->relevance || h == NULL ||
           (h->state & MU_HOST_TAKES_TASKS) == 0 ||
           strcmp(n->refused_agent.s, o->offer.agent_id.s) == 0;
}

static void note_refusal(struct scheduler *s,
                         const struct candidate *c,
                         const struct sched_offer *o,
                         const struct match_result *m)
{
    struct need *n = c->need;
    const struct match_request in = request_of(s, c, o);
    enum match_relevance relevance = match_relevance(&in, m);
    s->demand.awaits_network =
        s->demand.awaits_network || next_in_line(n)->def->is_private;
    if (m->text[0] != '\0' && replaces_refusal(s, n, o, relevance)) {
        n->relevance = relevance;
        (void)snprintf(n->refusal, sizeof(n->refusal), "%s", m->text);
        n->missed_port = m->missed_port;
        n->refused_agent = o->offer.agent_id;
    }
}

/* Is this the agent that has the volumes which the app borrows? If it is another one, m
 * gets no text, so that users still see why the right agent was refused. */
static bool match_lenders(const struct scheduler *s,
                          const struct match_request *in,
                          struct match_result *m)
{
    if (in->app->borrows.count == 0) {
        return true;
    }
    const struct sched_home *site = lending_find(s, in->app, NULL, NULL);
    m->reason = MATCH_RESERVATION;
    return site != NULL && strcmp(site->agent_id.s, in->agent_id) == 0 &&
           match_borrowing(in, m);
}

static bool prefers_other_host(struct round *r,
                               struct candidate *c,
                               struct sched_app *a,
                               size_t offer,
                               const struct match_request *in)
{
    const struct launch_entry *e = &a->launch;
    const struct sched_offer *o = &r->s->offers.v[offer];
    if (vacancies_refuse(r->s, a, o)) {
        /* The app must not pass over other offers in favour of this one. */
        r->has_progress = spread_on_refused(r->s, &c->spread, offer) || r->has_progress;
        return true;
    }
    bool is_chosen = e->def->every_host || e->def->borrows.count > 0 || is_target(e, o) ||
                     partners_are_needed(e->def) ||
                     ahead_is_prepared(r->s, a, &o->offer.agent_id);
    return !is_chosen && !e->only_checks_room &&
           spread_passes_over(r->s, &r->spread, &c->spread, a, offer, in);
}

struct compared {
    struct match_result match;
    enum resident_answer answer;
    struct sched_home *home;
};

/* Compare the offer with the first app in the need's list. Returns false if the app
 * passes over the offer. */
static bool
compare_offer(struct round *r, size_t offer, struct candidate *c, struct compared *out)
{
    struct sched_offer *o = &r->s->offers.v[offer];
    struct launch_entry *e = next_in_line(c->need);
    struct sched_app *a = mu_container_of(e, struct sched_app, launch);
    prepare_match(r->s, c);
    const struct match_request in = request_of(r->s, c, o);
    struct match_result *m = &out->match;
    if (!match_lenders(r->s, &in, m)) {
        /* m has the reason. */
    } else if (partners_are_needed(e->def) &&
               partners_find(r->s, e->def, in.agent_id) == NULL) {
        *m = (struct match_result){.reason = MATCH_RESERVATION};
    } else if (plug_images_are_pending(e->def)) {
        refuse_pending(r->s, &in, m);
    } else if (e->def->disk_count > 0) {
        out->answer = resident_match(r->s, a, o, &in, m, &out->home);
        if (out->answer == RESIDENT_HOMELESS) {
            if (prefers_other_host(r, c, a, offer, &in)) {
                return false;
            }
            out->answer = resident_make_new(r->s, a, o, &in, m);
        }
        /* Collect the app's homes again. Either the app has a new home, or take_home()
         * has replaced the host name of a home. In the second case, c->placed still
         * points to the old name, which has been freed. */
        if (out->answer != RESIDENT_REFUSED && e->def->constraint_count > 0) {
            find_homes(r->s, c, a->id);
        }
    } else if (!roles_may_use(r->s, c->need->role, roles_of_offer(r->s, &o->offer))) {
        /* The master also offers this agent for the app's role. Leave the text empty, so
         * that users still see why that offer was refused. */
        *m = (struct match_result){.reason = MATCH_ROLE};
    } else if (wants_other_host(a, o)) {
        *m = (struct match_result){.reason = MATCH_CONSTRAINT};
    } else if (orphans_hold_volumes(r->s, e->def)) {
        *m = (struct match_result){.reason = MATCH_RESERVATION};
    } else if (prefers_other_host(r, c, a, offer, &in)) {
        return false;
    } else {
        match_offer(&in, &r->s->prng, m);
    }
    return true;
}

/* Try to place an instance of the first app in the need's list. */
static enum attempt try_place(struct round *r, size_t offer, size_t candidate)
{
    struct sched_offer *o = &r->s->offers.v[offer];
    struct candidate *c = &r->candidates.v[candidate];
    struct cell *cell = &r->cells[offer * r->candidates.count + candidate];
    struct launch_entry *e = next_in_line(c->need);
    struct sched_app *a = mu_container_of(e, struct sched_app, launch);
    struct compared result = {.answer = RESIDENT_REFUSED};
    if (!compare_offer(r, offer, c, &result)) {
        return ATTEMPT_PASSED_OVER;
    }
    struct match_result m = result.match;
    struct sched_home *home = result.home;
    enum resident_answer answer = result.answer;
    r->s->offers.has_homes = r->s->offers.has_homes || answer != RESIDENT_REFUSED;
    slots_note_offer(a, o->offer.agent_id.s, &m);
    bool matched = m.matched;
    if (answer == RESIDENT_MAKING) {
        cell->reason = 0;
        matched = true; /* another home may fit into the offer */
        if (is_grouped(e->def)) {
            queue_places_changed(r->s, a);
        }
    } else if (matched && (e->def->holds_only || plug_is_retired_owner(e->def))) {
        holders_found(r->s, a, home);
    } else if (matched && e->only_checks_room) {
        moves_found_room(r->s, a);
    } else if (matched) {
        struct use use = {e, offer, candidate};
        MU_VEC_PUSH(&r->uses, use);
        /* The offer was used, so an earlier refusal by a constraint does not count. */
        cell->reason = 0;
        /* Move the app to the end of the list, so that the apps of a need are served
         * round-robin. */
        move_to_end(c->need, e);
        c->need->relevance = MATCH_WRONG_HOST; /* older refusals may be out of date */
        place_instance(r, c, e, o, &m, home);
    } else {
        /* The rest of the offer only gets smaller, so it will not have enough resources
         * later. But a constraint may allow the offer after other instances were
         * placed. */
        cell->blocked = m.reason != MATCH_CONSTRAINT || e->def->constraint_count == 0;
        cell->reason = (uint8_t)(m.reason + 1);
        note_refusal(r->s, c, o, &m);
    }
    match_result_release(&m);
    if (!matched) {
        r->has_progress = spread_on_refused(r->s, &c->spread, offer) || r->has_progress;
        return ATTEMPT_REFUSED;
    }
    spread_on_placed(r->s, &c->spread, a, offer);
    return ATTEMPT_PLACED;
}

/* Place one instance of each app of the need, for as long as the instances fit into the
 * offer. */
static bool try_all(struct round *r, size_t offer, size_t candidate)
{
    const struct sched_offer *o = &r->s->offers.v[offer];
    struct need *n = r->candidates.v[candidate].need;
    const struct cell *cell = &r->cells[offer * r->candidates.count + candidate];
    if (r->is_for_replacements && !n->has_replacement) {
        return false;
    }
    bool progress = false;
    for (size_t left = n->count; left > 0 && !cell->blocked && !o->is_void; left--) {
        struct launch_entry *e = next_in_line(n);
        const struct sched_app *a = mu_container_of(e, struct sched_app, launch);
        if (r->is_for_replacements && !vacancies_exist(r->s, a)) {
            r->s->offers.work_left -= WORK_PER_SKIP;
            move_to_end(n, e);
            continue;
        }
        /* The offer may still suit the other apps of the need. */
        if (ahead_refuses(r->s, a, &o->offer.agent_id)) {
            spread_begin_wait(r->s, e);
            move_to_end(n, e);
            continue;
        }
        size_t taken = o->launch != NULL ? o->launch->items.count : 0;
        enum attempt attempt = taken < r->s->cfg.max_tasks_per_offer
                                   ? try_place(r, offer, candidate)
                                   : ATTEMPT_REFUSED;
        if (attempt == ATTEMPT_REFUSED) {
            break;
        }
        if (attempt == ATTEMPT_PASSED_OVER) {
            move_to_end(n, e);
        }
        progress = progress || attempt == ATTEMPT_PLACED;
    }
    return progress;
}

static int by_place(const void *a, const void *b)
{
    const struct use *x = a, *y = b;
    /* The order of the entries does not matter. Equal entries only have to be
     * adjacent. */
    if (x->entry != y->entry) {
        return (uintptr_t)x->entry < (uintptr_t)y->entry ? -1 : 1;
    }
    return x->offer < y->offer ? -1 : x->offer > y->offer;
}

/* Count each used offer once per app, even if several instances of the app were placed on
 * that offer. */
static void count_uses(struct round *r)
{
    if (r->uses.count > 1) {
        qsort(r->uses.v, r->uses.count, sizeof(*r->uses.v), by_place);
    }
    for (size_t i = 0; i < r->uses.count; i++) {
        const struct use *u = &r->uses.v[i];
        if (i > 0 && by_place(u, u - 1) == 0) {
            continue;
        }
        const struct cell *c = &r->cells[u->offer * r->candidates.count + u->candidate];
        needs_count_use(u->entry, r->candidates.v[u->candidate].need, c->reason > 0);
    }
    MU_VEC_RELEASE(&r->uses);
}

void placement_end(struct round *r)
{
    if (r == NULL) {
        return;
    }
    count_uses(r);
    for (size_t i = 0; i < r->candidates.count; i++) {
        struct candidate *c = &r->candidates.v[i];
        for (size_t o = 0; o < r->s->offers.in_round; o++) {
            uint8_t reason = r->cells[o * r->candidates.count + i].reason;
            if (reason > 0) {
                needs_refuse(c->need, reason - 1u, r->s->now.wall_ms);
            }
        }
        spread_end_need(r->s, &c->spread, c->need);
        c->need->has_replacement = false;
        needs_release(r->s, c->need);
        MU_VEC_RELEASE(&c->placed);
    }
    MU_VEC_RELEASE(&r->candidates);
    spread_end_round(&r->spread);
    free(r->cells);
    free(r);
}

bool placement_continue(struct round *r)
{
    struct sched_offers *all = &r->s->offers;
    size_t needs = r->candidates.count, cells = all->in_round * needs;
    for (size_t i = 0; i < needs; i++) {
        r->candidates.v[i].has_placed = false;
    }
    /* Repeat the passes until no further instance fits into any offer. */
    while (r->next_cell < cells) {
        if (!offers_may_go_on(all)) {
            return false;
        }
        all->work_left--;
        size_t at = r->next_cell++;
        r->has_progress = try_all(r, at / needs, at % needs) || r->has_progress;
        if (r->next_cell == cells && (r->has_progress || r->is_for_replacements)) {
            r->is_for_replacements = r->is_for_replacements && r->has_progress;
            all->passes++;
            r->next_cell = 0;
            r->has_progress = false;
        }
    }
    return true;
}

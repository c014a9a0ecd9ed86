/* See offers.h. */
#include "machine/offers.h"

#include <inttypes.h>
#include <stdio.h>

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "launch/matcher.h"
#include "launch/task_info.h"
#include "machine/attempts.h"
#include "machine/effects.h"
#include "machine/queue.h"
#include "machine/runs.h"
#include "machine/store.h"

/* The rest of the offer comes back at once, so that other frameworks get their turn. */
#define TASKS_PER_OFFER 200u
/* The offers of a message share this number. That bounds the work of a step, and leaves
 * runs for the agents that the master offers next. */
#define TASKS_PER_MESSAGE 768u
/* The machine does not hear when a host with an engine leaves the cluster. So it looks at
 * the offers of a host that has yielded to one again after this time. */
#define YIELD_MS 5000u
#define NS_PER_MS 1000000

struct open_offer {
    const struct mu_offer *offer;
    const char *host;
    struct mu_resources free;
    struct jobs_role *role;
    struct mu_list *next_need; /* in role->needs; NULL: the offer is done with */
    struct jobs_accept *accept;
    bool has_yielded; /* the host has left a run to the hosts with an engine */
};

/* ---- the task ---- */

static void set_default(struct mu_pairs *env, const char *name, const char *value)
{
    if (mu_pairs_get(env, name) == NULL) {
        mu_pairs_add(env, name, value);
    }
}

static void add_run_variables(const struct jobs_run *r, struct mu_pairs *env)
{
    char text[MU_TIME_TEXT];
    set_default(env, "METRONOME_JOB_ID", r->entry->id);
    set_default(env, "METRONOME_JOB_RUN_ID", r->id);
    (void)snprintf(text, sizeof(text), "%" PRIu32, r->rec.attempts);
    set_default(env, "MUSTER_JOB_ATTEMPT", text);
    if (r->rec.due_ms != 0) {
        mu_time_format(r->rec.due_ms, text);
        set_default(env, "MUSTER_JOB_DUE_AT", text);
    }
}

/* Agents trust this label, so it must not come from the job's own labels. */
static void set_like_label(const struct jobs_live *l, struct mu_pairs *labels)
{
    struct mu_pairs own = {0};
    const char *like = l->launch.like;
    for (size_t i = 0; i < labels->count; i++) {
        if (strcmp(labels->v[i].key, PLUG_LABEL_LIKE) != 0) {
            mu_pairs_add(&own, labels->v[i].key, labels->v[i].value);
        }
    }
    if (like != NULL) {
        mu_pairs_add(&own, PLUG_LABEL_LIKE, like);
    }
    mu_pairs_release(labels);
    *labels = own;
}

/* See apps/app_of_task.h. */
static void
make_task_id(struct jobs_machine *m, const struct jobs_run *r, struct mu_task_id *out)
{
    char path[JOB_ID_MAX + 2];
    struct mu_uuid uuid;
    uint64_t first = mu_prng_next(&m->prng);
    mu_uuid_make(first, mu_prng_next(&m->prng), &uuid);
    uuid.s[PLUG_UUID_VERSION_AT] = PLUG_RUN_UUID_VERSION;
    uuid.s[PLUG_UUID_VARIANT_AT] = PLUG_RUN_UUID_VARIANT;
    job_path(r->entry->id, path);
    mu_auto_free char *name = app_id_safe_path(path);
    (void)snprintf(out->s, sizeof(out->s), "%s.%s.%s", name, r->id,
                   uuid.s); /* see JOB_ID_MAX */
}

static const struct mu_task_info *build_task(const struct jobs_machine *m,
                                             const struct jobs_run *r,
                                             const struct open_offer *o,
                                             const struct mu_task_id *id,
                                             struct match_result *match)
{
    const struct jobs_live *l = r->live;
    struct mu_app app = *l->launch.app; /* only read, so it needs no copies */
    app.version_ms = l->def->version_ms;
    const struct task_place place = {
        .app = &app,
        .task_id = *id,
        .framework_id = m->framework_id,
        .agent_id = o->offer->agent_id,
        .host = o->host,
        .default_user = m->cfg.user,
        .bridge_name = m->cfg.bridge_name,
        .host_ports = match->ports.host,
        .port_count = match->ports.count,
        .member_id = l->launch.is_member_of_like ? l->launch.like : NULL,
    };
    struct mu_task_info *t = task_info_build(&place, &match->resources);
    add_run_variables(r, &t->command.env);
    set_like_label(l, &t->labels);
    t->max_completion_ms = l->def->time_limit_ms;
    mu_pairs_copy(&t->borrowed_volumes, &l->launch.volumes);
    return t;
}

/* ---- matching ---- */

static bool is_in_maintenance(const struct jobs_machine *m, const struct mu_offer *o)
{
    const struct mu_unavailability *u = &o->unavailable;
    int64_t start_ms = u->start_ns / NS_PER_MS;
    return u->is_set && start_ms <= m->now.wall_ms &&
           (u->duration_ns == 0 ||
            (uint64_t)(m->now.wall_ms - start_ms) < u->duration_ns / NS_PER_MS);
}

static void note_active(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_agent_row *)row)->active;
}

/* A refusal stays until its host answers again or takes no tasks, or until another host
 * has as much to tell. */
static void note_refusal(struct jobs_need *n,
                         const struct match_request *in,
                         const struct match_result *refusal)
{
    enum match_relevance relevance = match_relevance(in, refusal);
    bool stays = false;
    if (relevance < n->relevance && in->query_master != NULL &&
        strcmp(n->refused_agent.s, in->agent_id) != 0) {
        /* Without a row, the agent has gone. */
        (void)in->query_master(in->query_arg, MU_Q_AGENTS, n->refused_agent.s,
                               note_active, &stays);
    }
    if (!stays) {
        (void)snprintf(n->refusal, sizeof(n->refusal), "%s", refusal->text);
        (void)snprintf(n->refused_agent.s, sizeof(n->refused_agent.s), "%s",
                       in->agent_id);
        n->relevance = relevance;
    }
}

static bool fits(struct jobs_machine *m,
                 const struct jobs_live *l,
                 struct open_offer *o,
                 struct match_result *out)
{
    struct jobs_need *n = l->need;
    *out = (struct match_result){0};
    if (!MU_ID_EMPTY(l->launch.agent_id) &&
        strcmp(l->launch.agent_id.s, o->offer->agent_id.s) != 0) {
        return false;
    }
    if (is_in_maintenance(m, o->offer)) {
        (void)snprintf(n->refusal, sizeof(n->refusal), "%.100s is in maintenance",
                       o->host);
        return false;
    }
    struct match_request request = match_request_for(l->launch.app, o->offer);
    request.role = m->cfg.role;
    request.free = &o->free;
    request.network = m->cfg.lookups.network;
    request.is_tied = !MU_ID_EMPTY(l->launch.agent_id);
    request.query_master = m->cfg.lookups.query_master;
    request.query_arg = m->cfg.lookups.arg;
    match_offer(&request, &m->prng, out);
    if (!out->matched) {
        note_refusal(n, &request, out);
        o->has_yielded = o->has_yielded || out->yields;
        n->role->awaits_network = n->role->awaits_network || request.app->is_private;
    }
    return out->matched;
}

static void give_offer(struct jobs_machine *m,
                       struct jobs_run *r,
                       struct open_offer *o,
                       struct match_result *match)
{
    struct mu_task_id id;
    int rc = mu_resources_subtract(&o->free, &match->resources, NULL);
    MU_ASSERT(rc == 0);
    if (o->accept == NULL) {
        o->accept = MU_NEW(struct jobs_accept);
        o->accept->offer_id = o->offer->id;
        o->accept->revives = m->revives;
    }
    make_task_id(m, r, &id);
    jobs_store_cut(m);
    jobs_attempt_begin(m, r, &id, o->offer);
    const struct mu_task_info *t = build_task(m, r, o, &id, match);
    MU_VEC_PUSH(&o->accept->tasks, t);
}

/* Compare the offer with its next need, and give it to that need's first run. */
static void try_next_need(struct jobs_machine *m, struct open_offer *o, size_t task_max)
{
    struct jobs_need *n = mu_list_entry(o->next_need, struct jobs_need, in_role);
    struct jobs_live *l =
        mu_list_item(&n->runs, n->runs.next, offsetof(struct jobs_live, in_need));
    struct match_result match = {0};
    if (l == NULL || !fits(m, l, o, &match)) {
        o->next_need = n->in_role.next != &o->role->needs ? n->in_role.next : NULL;
    } else {
        /* A launch gets the newest version of the app and of each secret. */
        struct jobs_run *r = l->run;
        jobs_run_wait(m, r);
        if (r->live != NULL && r->live->need == n) {
            give_offer(m, r, o, &match);
        }
    }
    match_result_release(&match);
    if (o->accept != NULL && o->accept->tasks.count == task_max) {
        o->accept->is_full = true;
        o->next_need = NULL;
    }
}

static void
begin_offer(struct jobs_machine *m, const struct mu_offer *offer, struct open_offer *out)
{
    out->offer = offer;
    out->host = offer->hostname != NULL ? offer->hostname : offer->agent_id.s;
    /* An offer only names its role if the framework has several. */
    out->role = mu_omap_get(&m->roles, offer->role != NULL ? offer->role : m->cfg.role);
    out->next_need = out->role != NULL && jobs_role_wants_offers(m, out->role)
                         ? mu_list_first(&out->role->needs)
                         : NULL;
    if (out->next_need != NULL) {
        mu_resources_copy(&out->free, &offer->resources);
    }
}

static void
decline_offer(struct jobs_machine *m, const struct mu_offer_id *id, uint64_t refuse_ms)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_DECLINE);
    mu_msg_add_offer_id(&msg, id);
    msg.refuse_ms = refuse_ms;
    jobs_emit_send(m, &msg);
    m->declines++;
}

static void finish_offer(struct jobs_machine *m, struct open_offer *o)
{
    mu_resources_release(&o->free);
    if (o->accept != NULL) {
        mu_map_put(&m->accepts, o->offer->id.s, o->accept);
        jobs_store_hold_accept(m, o->accept);
        /* A need that always has runs must not keep the others from all offers. */
        struct mu_list *first = o->role->needs.next;
        mu_list_remove(first);
        mu_list_append(&o->role->needs, first);
        return;
    }
    decline_offer(m, &o->offer->id, o->has_yielded ? YIELD_MS : m->cfg.decline_ms);
}

void jobs_offers_take(struct jobs_machine *m, const struct mu_msg *msg)
{
    mu_auto_free struct open_offer *all = mu_xcalloc(msg->offer_count, sizeof(*all));
    mu_auto_free size_t *turns = mu_xcalloc(msg->offer_count, sizeof(*turns));
    size_t count = 0, turn_count = 0;
    for (size_t i = 0; i < msg->offer_count; i++) {
        if (mu_map_get(&m->accepts, msg->offers[i].id.s) == NULL) {
            turns[turn_count++] = count;
            begin_offer(m, &msg->offers[i], &all[count++]);
        }
    }
    size_t share = count > 0 ? (TASKS_PER_MESSAGE + count - 1) / count : 0;
    size_t task_max = share < TASKS_PER_OFFER ? share : TASKS_PER_OFFER;
    /* The offers take turns, so that runs that are due together spread over the hosts. */
    while (turn_count > 0) {
        size_t kept = 0;
        for (size_t i = 0; i < turn_count; i++) {
            if (all[turns[i]].next_need != NULL) {
                try_next_need(m, &all[turns[i]], task_max);
                turns[kept++] = turns[i];
            }
        }
        turn_count = kept;
    }
    for (size_t i = 0; i < count; i++) {
        finish_offer(m, &all[i]);
    }
}

/* ---- after the commit ---- */

void jobs_offers_rescind(struct jobs_machine *m, const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->offer_id_count; i++) {
        struct jobs_accept *a = mu_map_get(&m->accepts, msg->offer_ids[i].s);
        if (a != NULL) {
            a->is_void = true;
        }
    }
}

void jobs_offers_void(struct jobs_machine *m)
{
    mu_map_foreach (e, &m->accepts) {
        ((struct jobs_accept *)e->value)->is_void = true;
    }
}

void jobs_offers_settle(struct jobs_machine *m)
{
    if (m->store_fault == NULL) {
        return;
    }
    mu_map_foreach (e, &m->accepts) {
        struct jobs_accept *a = e->value;
        if (!a->is_void) {
            a->is_void = true;
            decline_offer(m, &a->offer_id, m->cfg.decline_ms);
        }
    }
}

static void destroy_accept(struct jobs_machine *m, struct jobs_accept *a)
{
    for (size_t i = 0; i < a->tasks.count; i++) {
        mu_task_info_unref(a->tasks.v[i]);
    }
    MU_VEC_RELEASE(&a->tasks);
    (void)mu_map_remove(&m->accepts, a->offer_id.s);
    free(a);
}

static void accept_one(struct jobs_machine *m, const struct jobs_accept *a)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&msg, &a->offer_id);
    for (size_t i = 0; i < a->tasks.count; i++) {
        struct jobs_run *r = mu_map_get(&m->tasks, a->tasks.v[i]->id.s);
        if (r == NULL) {
            continue; /* the run was stopped meanwhile */
        }
        uint64_t latest_ms =
            r->rec.attempts == 1 ? r->live->start_by_ms : r->live->retry_by_ms;
        if (a->is_void || latest_ms <= m->now.mono_ms) {
            jobs_store_cut(m);
            jobs_attempt_take_back(m, r);
        } else {
            mu_msg_add_task(&msg, a->tasks.v[i]);
            jobs_attempt_launched(m, r);
            m->stats.launches++;
        }
    }
    /* REVIVE does not affect an offer that the machine holds. So the rest comes back at
     * once, unless it was compared with all runs that wait. */
    bool was_compared =
        a->revives == m->revives && msg.task_count == a->tasks.count && !a->is_full;
    msg.refuse_ms = was_compared && m->needs.count > 0 ? m->cfg.decline_ms : 0;
    if (!a->is_void) {
        jobs_emit_send(m, &msg);
    }
    mu_msg_release(&msg);
}

void jobs_offers_accept(struct jobs_machine *m, struct mu_list *accepts)
{
    mu_list_each_safe (struct jobs_accept, a, accepts, in_batch) {
        accept_one(m, a);
        destroy_accept(m, a);
    }
    mu_list_init(accepts);
}

void jobs_offers_clear(struct jobs_machine *m)
{
    mu_map_foreach_safe (e, &m->accepts) {
        destroy_accept(m, e->value);
    }
    mu_map_release(&m->accepts);
}

/* See listeners.h. */
#include "machine/health/listeners.h"

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "apps/port_check.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

enum {
    PORT_CHECK_INTERVAL_MS = 5000,
    PORT_CHECK_TIMEOUT_MS = 1000,
    /* See port_patience_ms(). */
    ALONE_PATIENCE_MS = 60 * 1000,
    TAKEOVER_PATIENCE_MS = 600 * 1000
};

/* ---- ports ---- */

/* In the bridge form, Docker's proxy accepts connections for a closed port too. */
static bool is_private_service(const struct mu_app *def)
{
    return def != NULL && def->is_private && def->pod == NULL &&
           plug_is_compose_service(def);
}

static bool has_port_checks(const struct sched_task *t)
{
    return t->def->checks.count == 0 && is_private_service(t->def);
}

/* A change of `expose` restarts nothing, so the task's own version may be outdated. */
static const struct mu_app *exposing_version(const struct sched_task *t)
{
    return t->is_old || t->app->def == NULL ? t->def : t->app->def;
}

/* The container's TCP port to which gateways lead this entry's clients, or 0. */
static uint16_t gateway_target(const struct mu_app *def, const struct mu_exposed *e)
{
    bool is_udp = e->protocol != NULL && strcmp(e->protocol, "udp") == 0;
    if (is_udp || (e->host == NULL && e->public_port == 0)) {
        return 0;
    }
    int index = plug_exposed_port(def, e);
    if (index < 0) {
        return 0;
    }
    const struct plug_port port = plug_port_at(def, (size_t)index);
    return port.has_tcp ? port.container_port : 0;
}

/* The result is zeroed if the port is not probed. */
static struct listener listener_at(const struct sched_task *t, uint16_t port)
{
    const struct task_listeners *l = &task_rare(t)->listeners;
    for (size_t i = 0; i < l->probed.count; i++) {
        if (l->probed.v[i].port == port) {
            return l->probed.v[i];
        }
    }
    return (struct listener){0};
}

static bool has_open_port(const struct sched_task *t)
{
    const struct task_listeners *l = &task_rare(t)->listeners;
    for (size_t i = 0; i < l->probed.count; i++) {
        if (l->probed.v[i].is_open) {
            return true;
        }
    }
    return false;
}

static bool keeps_running(const struct sched_task *t)
{
    return t->phase == TASK_LAUNCHED && t->state == MU_TASK_RUNNING &&
           t->kill == KILL_NONE;
}

static bool is_judged_by_release(const struct sched_task *t)
{
    return !t->is_old && release_of(t->app) != NULL;
}

/* ---- published ports that have answered ---- */

static bool has_answered(const struct sched_app *a, uint16_t public_port)
{
    for (size_t i = 0; i < a->listeners.answered.count; i++) {
        if (a->listeners.answered.v[i] == public_port) {
            return true;
        }
    }
    return false;
}

/* 0: def does not publish this TCP port. */
static uint16_t published_target(const struct mu_app *def, uint16_t public_port)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        const struct mu_exposed *e = &def->exposed[i];
        if (e->public_port == public_port && gateway_target(def, e) != 0) {
            return gateway_target(def, e);
        }
    }
    return 0;
}

/* While a deployment runs, its rollback may publish a dropped port again. */
static bool is_worth_remembering(const struct sched_app *a, uint16_t public_port)
{
    return a->deployment != NULL || published_target(a->def, public_port) != 0;
}

/* The record of each task has a copy of the list. */
static void store_answered(struct scheduler *s, struct sched_app *a)
{
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->phase == TASK_LAUNCHED) {
            store_task(s, t, false);
        }
    }
}

static void learn_answered(struct scheduler *s, const struct sched_task *t)
{
    struct sched_app *a = t->app;
    /* A rollback must not wait for a port that only the failed version has opened. */
    bool is_rolled_back =
        t->is_old && a->deployment != NULL && !MU_ID_EMPTY(a->deployment->release.undoes);
    if (is_judged_by_release(t) || is_rolled_back) {
        return;
    }
    const struct mu_app *def = exposing_version(t);
    for (size_t i = 0; i < def->exposed_count; i++) {
        const struct mu_exposed *e = &def->exposed[i];
        if (e->public_port != 0 && !has_answered(a, e->public_port) &&
            listener_at(t, gateway_target(def, e)).is_open &&
            is_worth_remembering(a, e->public_port)) {
            MU_VEC_PUSH(&a->listeners.answered, e->public_port);
            emit_log(s, MU_INFO, "a published port answers: app=%s port=%u", a->id,
                     e->public_port);
            store_answered(s, a);
        }
    }
}

static void forget_unpublished(struct scheduler *s, struct sched_app *a)
{
    for (size_t i = a->listeners.answered.count; i-- > 0;) {
        if (!is_worth_remembering(a, a->listeners.answered.v[i])) {
            MU_VEC_REMOVE(&a->listeners.answered, i);
            store_answered(s, a);
        }
    }
}

/* t serves without some ports, such as that of a debugger. So its successors may too. */
static void forget_closed(struct scheduler *s, const struct sched_task *t)
{
    struct sched_app *a = t->app;
    for (size_t i = a->listeners.answered.count; i-- > 0;) {
        uint16_t port = published_target(exposing_version(t), a->listeners.answered.v[i]);
        if (port != 0 && !listener_at(t, port).is_open) {
            MU_VEC_REMOVE(&a->listeners.answered, i);
            store_answered(s, a);
        }
    }
}

/* ---- readiness ---- */

/* The first required port that t has not opened, or 0. */
static uint16_t find_closed_port(const struct sched_task *t, bool only_domains)
{
    const struct mu_app *def = exposing_version(t);
    for (size_t i = 0; i < def->exposed_count; i++) {
        const struct mu_exposed *e = &def->exposed[i];
        if (e->host == NULL && (only_domains || !has_answered(t->app, e->public_port))) {
            continue;
        }
        uint16_t port = gateway_target(def, e);
        if (port != 0 && !listener_at(t, port).is_open) {
            return port;
        }
    }
    return 0;
}

/* How long t may run with this port closed until the scheduler stops waiting for it. A
 * release has a deadline. A rollback, a scaling or a drain has none, and its version may
 * never open the port. */
static uint64_t port_patience_ms(const struct sched_task *t, uint16_t port)
{
    if (is_judged_by_release(t)) {
        return MU_NEVER_MS;
    }
    uint64_t patience_ms = ALONE_PATIENCE_MS;
    TASK_WALK(walk, t->app);
    for (const struct sched_task *other; (other = task_walk_next(&walk)) != NULL;) {
        if (other == t || !keeps_running(other)) {
            continue;
        }
        /* The port works for the other instance, so t must not take its place. */
        if (other->is_old == t->is_old && listener_at(other, port).is_open) {
            return MU_NEVER_MS;
        }
        bool serves = task_rare(other)->listeners.state == LISTENERS_READY &&
                      (has_open_port(other) || other->verdict.health == HEALTH_GOOD);
        if (!serves || (!t->is_old && !other->is_old)) {
            continue;
        }
        /* Only a deployment may replace a version that serves. */
        if (t->is_old || t->app->deployment == NULL) {
            return MU_NEVER_MS;
        }
        patience_ms = TAKEOVER_PATIENCE_MS;
    }
    return patience_ms;
}

static enum listeners_state next_listeners_state(const struct scheduler *s,
                                                 const struct sched_task *t,
                                                 uint16_t closed)
{
    if (closed == 0) {
        return LISTENERS_READY;
    }
    /* The first comparison spares the walk over the other tasks. */
    uint64_t age_ms = s->now.mono_ms - t->running_ms;
    if (age_ms < ALONE_PATIENCE_MS || age_ms < port_patience_ms(t, closed)) {
        return LISTENERS_AWAITED;
    }
    if (has_open_port(t)) {
        return LISTENERS_READY;
    }
    /* At other times, an instance that is up would pass its version off as working. */
    bool is_waited_for =
        t->app->deployment != NULL || t->app->tally.leaving[CLASS_UP] > 0;
    return is_waited_for ? LISTENERS_EXCUSED : LISTENERS_AWAITED;
}

static bool has_unproved_version(const struct sched_app *a)
{
    if (a->deployment == NULL) {
        return a->releases.count > 0 &&
               a->releases.v[a->releases.count - 1].failure != NULL;
    }
    const struct scheduler_change *c = release_of(a);
    return c != NULL && (c->back == NULL || !app_same_task(c->back, c->to));
}

/* A ready instance keeps its traffic if the port of a domain is closed. But users must
 * learn of that, and a repeated release must not pass with such an instance. */
static void judge_domains(struct scheduler *s, struct sched_task *t)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    uint16_t port = find_closed_port(t, true);
    l->closed_port = listener_at(t, port).is_known ? port : 0;
    bool blocks = l->closed_port != 0 && !t->is_old && has_unproved_version(t->app);
    if (blocks != l->blocks_release) {
        l->blocks_release = blocks;
        t->verdict = listeners_verdict(t);
        task_touch(s, t);
    }
}

static void judge_listeners(struct scheduler *s, struct sched_task *t)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    if (l->state == LISTENERS_READY) {
        judge_domains(s, t);
        return;
    }
    l->closed_port = find_closed_port(t, false);
    enum listeners_state next = next_listeners_state(s, t, l->closed_port);
    if (next == l->state) {
        return;
    }
    l->state = next;
    t->verdict = listeners_verdict(t);
    task_touch(s, t);
    if (next != LISTENERS_AWAITED && l->closed_port != 0) {
        emit_log(s, MU_WARN, "stopped waiting for a closed port: task=%s port=%u", t->id,
                 l->closed_port);
    }
    if (next == LISTENERS_READY) {
        forget_closed(s, t);
        store_task(s, t, false);
        emit_instance_event(s, t);
    }
}

struct verdict listeners_verdict(const struct sched_task *t)
{
    struct verdict v = verdict_of(&t->def->checks, &t->results);
    v.is_ready = v.is_ready && !listeners_are_awaited(&task_rare(t)->listeners);
    return v;
}

void listeners_begin(struct sched_task *t)
{
    if (has_port_checks(t) && find_closed_port(t, false) != 0) {
        task_edit_rare(t)->listeners.state = LISTENERS_AWAITED;
    }
}

/* ---- the agent's checks ---- */

static void add_probed_ports(struct sched_task *t, const struct mu_app *def)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        const struct listener fresh = {.port = gateway_target(def, &def->exposed[i])};
        if (fresh.port != 0 && listener_at(t, fresh.port).port == 0) {
            struct task_listeners *l = &task_edit_rare(t)->listeners;
            MU_VEC_PUSH(&l->probed, fresh);
            l->ask_ms = 0;
            l->is_reported = false;
        }
    }
}

/* The agent keeps the checks that it has already, and responds with all results. */
static void send_port_checks(struct scheduler *s, const struct sched_task *t)
{
    const struct task_listeners *l = &task_rare(t)->listeners;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SET_CHECKS);
    m.agent_id = t->agent->id;
    m.task_id = task_id_of(t);
    for (size_t i = 0; i < l->probed.count; i++) {
        /* Like a gateway, the check connects from outside the container. So a listener on
         * 127.0.0.1 does not count. */
        *mu_checks_add(&m.checks) =
            (struct mu_check){.purpose = MU_CHECK_GENERAL,
                              .protocol = MU_CHECK_TCP,
                              .name = mu_xstrdup(PLUG_PORT_CHECK_NAME),
                              .has_port = true,
                              .port = l->probed.v[i].port,
                              .interval_ms = PORT_CHECK_INTERVAL_MS,
                              .timeout_ms = PORT_CHECK_TIMEOUT_MS};
    }
    emit_send(s, &m);
}

/* Returns when to look again. */
static uint64_t ask_for_results(struct scheduler *s, struct sched_task *t)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    /* An agent of version 0.4.0 reports a success only once, and the report can get lost.
     * So the scheduler keeps asking until the instance is ready. */
    if (l->is_reported && l->state == LISTENERS_READY) {
        return MU_NEVER_MS;
    }
    if (l->ask_ms <= s->now.mono_ms) {
        l->ask_ms = later_ms(s->now.mono_ms, PORT_CHECK_INTERVAL_MS);
        if (s->link == LINK_SUBSCRIBED) {
            send_port_checks(s, t);
        }
    }
    return l->ask_ms;
}

void listeners_take(struct scheduler *s,
                    struct sched_task *t,
                    const struct mu_check_results *results)
{
    size_t count = task_rare(t)->listeners.probed.count;
    if (count == 0 || results == NULL || results->count != count) {
        return;
    }
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    for (size_t i = 0; i < count; i++) {
        l->probed.v[i].is_known = results->v[i].is_known;
        /* An agent of version 0.4.0 continues the check after its first success. */
        l->probed.v[i].is_open = results->v[i].first_success_ms != 0;
    }
    l->is_reported = l->ask_ms != 0;
    app_mark_dirty(s, t->app);
}

void listeners_settle(struct scheduler *s, struct sched_app *a)
{
    if (!is_private_service(a->def)) {
        return;
    }
    forget_unpublished(s, a);
    uint64_t again_ms = MU_NEVER_MS;
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (!keeps_running(t) || !has_port_checks(t)) {
            continue;
        }
        /* The task's own version comes first, so that each leader has the same order. */
        add_probed_ports(t, t->def);
        add_probed_ports(t, exposing_version(t));
        if (!t->confirmed) {
            continue;
        }
        learn_answered(s, t);
        judge_listeners(s, t);
        if (task_rare(t)->listeners.probed.count > 0) {
            uint64_t at_ms = ask_for_results(s, t);
            again_ms = at_ms < again_ms ? at_ms : again_ms;
        }
    }
    timer_set(s, &a->listeners.timer, again_ms);
}

/* ---- records ---- */

void listeners_load(struct sched_task *t, const struct scheduler_task_record *r)
{
    if (r->awaits_ports) {
        task_edit_rare(t)->listeners.state = LISTENERS_AWAITED;
    }
    for (size_t i = 0; i < r->answered_count; i++) {
        if (!has_answered(t->app, r->answered[i])) {
            MU_VEC_PUSH(&t->app->listeners.answered, r->answered[i]);
        }
    }
}

/* See listeners.h. */
#include "machine/health/listeners.h"

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "containers/partners.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/apps/same_task.h"
#include "machine/apps/workers.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/rolling.h"
#include "machine/emit.h"
#include "machine/health/docker_health.h"
#include "machine/health/readiness.h"
#include "machine/machine.h"
#include "machine/releases/baseline.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

enum {
    TAKEOVER_PATIENCE_MS = 600 * 1000, /* see port_patience_ms() */
    WALK_PAUSE_MS = 1000
};

/* ---- which instances ---- */

/* In the bridge form, Docker's proxy accepts connections for a closed port too. */
static bool is_private_service(const struct mu_app *def)
{
    return def != NULL && def->is_private && def->pod == NULL &&
           plug_is_compose_service(def);
}

static bool has_watched_ports(const struct scheduler *s, const struct sched_task *t)
{
    if (t->def->checks.count == 0) {
        return is_private_service(t->def);
    }
    /* The ports of a shared network may belong to a service that waits for the health of
     * this one. Without its version, the task's own checks are not known. */
    return !s->cfg.has_remote_master && is_private_service(t->def) &&
           t->def->version_ms == t->version_ms &&
           plug_option_find(&t->def->parameters, " share-network ") == NULL;
}

/* A change of `expose` restarts nothing, so the task's own version may be outdated. */
static const struct mu_app *exposing_version(const struct sched_task *t)
{
    return t->is_old || t->app->def == NULL ? t->def : t->app->def;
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

/* ---- the ports of the ready instances ---- */

static bool shows_former_ports(const struct sched_task *t)
{
    const struct deployment *d = t->app->deployment;
    const struct task_listeners *l = &task_rare(t)->listeners;
    /* A rollback must not wait for a port that only the failed version has opened. */
    bool is_rolled_back = t->is_old && d != NULL && !MU_ID_EMPTY(d->release.undoes);
    return keeps_running(t) && l->state == LISTENERS_READY && l->watch.is_reported &&
           !is_judged_by_release(t) && !is_rolled_back;
}

/* Returns false if no instance shows its ports. */
static bool find_common_ports(const struct sched_app *a, struct port_set *out)
{
    bool is_first = true;
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (!shows_former_ports(t)) {
            continue;
        }
        const struct port_watch *w = &task_rare(t)->listeners.watch;
        struct port_set open = {0};
        port_watch_add_open(w, &open);
        /* Until its listing is there, the agent cannot say that a port is closed. */
        if (w->listing != LISTING_WORKS) {
            port_set_add_all(&open, &a->listeners.known);
        }
        for (size_t i = open.count; w->listing == LISTING_FAILS && i-- > 0;) {
            if (port_watch_says_closed(w, open.v[i])) {
                MU_VEC_REMOVE(&open, i);
            }
        }
        readiness_keep_telling(t->def, &open);
        if (is_first) {
            port_set_add_all(out, &open);
        }
        port_set_intersect(out, &open);
        is_first = false;
        MU_VEC_RELEASE(&open);
    }
    return !is_first;
}

static void learn_ports(struct scheduler *s, struct sched_app *a)
{
    struct port_set common = {0};
    if (!find_common_ports(a, &common) || port_set_equal(&common, &a->listeners.known)) {
        MU_VEC_RELEASE(&common);
        return;
    }
    MU_VEC_RELEASE(&a->listeners.known);
    a->listeners.known = common;
    emit_log(s, MU_INFO, "the open ports of a service have changed: app=%s count=%zu",
             a->id, common.count);
    /* The record of each task has a copy of the list. */
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->phase == TASK_LAUNCHED) {
            store_task(s, t, false);
        }
    }
}

/* ---- the other instances ---- */

/* The instances that visitors can use. Even an unhealthy one is their last resort. */
struct servers {
    uint32_t old, current;
};

static struct servers count_servers(const struct sched_app *a)
{
    struct servers n = {0};
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        const struct task_listeners *l = &task_rare(t)->listeners;
        /* After a failover, an instance counts until its agent has reported. */
        bool is_deaf = l->watch.listing == LISTING_WORKS && l->listening_ms == 0;
        if (keeps_running(t) && l->state == LISTENERS_READY && !is_deaf) {
            *(t->is_old ? &n.old : &n.current) += 1;
        }
    }
    return n;
}

static bool starts_first(const struct sched_app *a, const struct scheduler_change *c)
{
    struct rolling_limits l;
    rolling_limits(c->to->instances, &c->to->upgrade, app_is_tied(c->to),
                   c->to->instances, &l);
    return l.max_capacity > c->to->instances ||
           (release_canaries(c) > 0 && !app_is_tied(a->def));
}

/* How long t may run with this port closed until the scheduler stops waiting for it. A
 * release has a deadline. A rollback, a scaling or a drain has none, and its version may
 * never open the port. */
static uint64_t
port_patience_ms(const struct sched_task *t, struct servers others, uint16_t port)
{
    const struct sched_app *a = t->app;
    /* The port works for another instance, so t must not take its place. */
    bool works = others.current > 0 && port_set_has(&a->listeners.known, port);
    if (is_judged_by_release(t) || works ||
        (t->is_old && others.old + others.current > 0)) {
        return MU_NEVER_MS;
    }
    if (others.old == 0) {
        return READINESS_PATIENCE_MS;
    }
    /* Only a deployment may replace a version that serves. */
    return a->deployment != NULL ? TAKEOVER_PATIENCE_MS : MU_NEVER_MS;
}

/* ---- one instance ---- */

static struct readiness judge_ports(const struct scheduler *s,
                                    const struct sched_task *t,
                                    const struct port_set *open,
                                    struct servers others)
{
    const struct sched_app *a = t->app;
    const struct task_listeners *l = &task_rare(t)->listeners;
    const struct scheduler_change *c =
        a->deployment != NULL ? &a->deployment->changes[a->change] : NULL;
    const struct mu_app *old = c != NULL ? release_old_version(c) : NULL;
    uint64_t waited_ms =
        s->now.mono_ms - (l->listening_ms != 0 ? l->listening_ms : t->running_ms);
    struct readiness_facts f = {.def = exposing_version(t),
                                .former_def = old != NULL ? old : exposing_version(t),
                                .former = baseline_former_ports(a),
                                .open = open,
                                .has_open_udp = l->watch.lists_udp,
                                .is_blind = l->watch.listing == LISTING_FAILS,
                                .is_covered = others.old + others.current > 0,
                                .is_patience_over = waited_ms >= READINESS_PATIENCE_MS};
    if (c != NULL && is_judged_by_release(t)) {
        f.is_release = true;
        f.is_covered = others.old > 0 && starts_first(a, c);
        /* A port that may stay closed must not use up a short deadline. */
        f.is_patience_over |= waited_ms >= a->def->release.deadline_ms / 2;
        f.has_served = c->baseline.has_served;
        f.allows_fewer_ports = c->baseline.allows_fewer_ports;
    }
    return readiness_judge(&f);
}

/* Outside a release, the scheduler gives up on an inner port, because another version may
 * not use it, or only one instance may open it, such as the holder of a lock. Neither
 * explains why the only server of some data opens no port after a move or a restore. */
static bool
may_forgo_port(const struct sched_task *t, struct readiness r, struct servers others)
{
    bool has_data = t->def->disk_count + t->def->borrows.count > 0;
    bool is_needed = has_data && r.verdict == READINESS_LACKS_FORMER &&
                     t->app->deployment == NULL && others.old + others.current == 0;
    return !is_needed && !is_judged_by_release(t) &&
           !readiness_is_on_gateways(exposing_version(t), r.port);
}

static enum listeners_state next_listeners_state(const struct scheduler *s,
                                                 const struct sched_task *t,
                                                 struct readiness r,
                                                 struct servers others)
{
    if (r.verdict == READINESS_READY) {
        return LISTENERS_READY;
    }
    uint64_t age_ms = s->now.mono_ms - t->running_ms;
    if (may_forgo_port(t, r, others)) {
        /* The status would call an overdue instance unhealthy, if only for a moment. */
        bool is_over =
            age_ms >= READINESS_PATIENCE_MS || task_rare(t)->listeners.is_overdue;
        return is_over ? LISTENERS_READY : LISTENERS_AWAITED;
    }
    if (age_ms < port_patience_ms(t, others, r.port)) {
        return LISTENERS_AWAITED;
    }
    if (task_rare(t)->listeners.listening_ms != 0) {
        return LISTENERS_READY;
    }
    /* At other times, an instance that is up would pass its version off as working. */
    bool is_waited_for =
        t->app->deployment != NULL || t->app->tally.leaving[CLASS_UP] > 0;
    return is_waited_for ? LISTENERS_EXCUSED : LISTENERS_AWAITED;
}

static void mark_dropped_port(struct sched_app *a, uint16_t port)
{
    struct release *r = &a->releases.v[a->releases.count - 1];
    r->has_unstored_marks |= r->marks.dropped_port != port;
    r->marks.dropped_port = port;
}

static void judge_awaited(struct scheduler *s,
                          struct sched_task *t,
                          const struct port_set *open,
                          struct servers others)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    const struct readiness r = judge_ports(s, t, open, others);
    enum listeners_state next = next_listeners_state(s, t, r, others);
    bool held_traffic = listeners_hold_traffic(l);
    l->closed_port = next != LISTENERS_READY ? r.port : 0;
    l->is_acceptable = r.verdict == READINESS_LACKS_FORMER && is_judged_by_release(t);
    l->is_in_grace = r.verdict == READINESS_IN_GRACE;
    l->had_ports = baseline_former_ports(t->app)->count > 0;
    /* Holding the traffic back would protect nobody. */
    l->serves_early |= l->listening_ms != 0 && others.old + others.current == 0;
    bool has_changed = next != l->state;
    if (has_changed) {
        l->state = next;
        l->ready_ms = s->now.mono_ms;
        t->verdict = listeners_verdict(t);
        /* Many servers listen first, and then exit because a setting is wrong. That may
         * be long after their start. */
        if (next == LISTENERS_READY && l->listening_ms != 0 && !t->verdict.is_checked) {
            l->opened_ms = s->now.mono_ms;
            t->settled = false;
        }
        task_touch(s, t);
    }
    if (has_changed && next != LISTENERS_AWAITED && r.port != 0) {
        emit_log(s, MU_WARN, "stopped waiting for a closed port: task=%s port=%u", t->id,
                 r.port);
        if (is_judged_by_release(t)) {
            mark_dropped_port(t->app, r.port);
        }
    }
    if (next == LISTENERS_READY || held_traffic != listeners_hold_traffic(l)) {
        store_task(s, t, false);
        emit_instance_event(s, t);
    }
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

/* Returns 0 if no port refuses the gateways. */
static uint16_t find_refusing_port(const struct sched_task *t)
{
    const struct task_listeners *l = &task_rare(t)->listeners;
    const struct mu_app *def = exposing_version(t);
    uint16_t unopened = 0;
    bool serves = l->watch.lists_udp;
    for (size_t i = 0; i < def->exposed_count; i++) {
        uint16_t port = port_watch_target(t, def, &def->exposed[i]);
        bool is_closed = port_watch_says_closed(&l->watch, port);
        if (port_watch_says_lost(&l->watch, port) ||
            (is_closed && def->exposed[i].host != NULL)) {
            return port;
        }
        unopened = is_closed && unopened == 0 ? port : unopened;
        serves |= port != 0 && !is_closed;
    }
    /* Many files publish a port that the server does not use, such as 443 beside 80. */
    return l->is_overdue && !serves ? unopened : 0;
}

/* A ready instance keeps its traffic if the port of a domain is closed. But users must
 * learn of that, and a repeated release must not pass with such an instance. */
static void
judge_ready(struct scheduler *s, struct sched_task *t, const struct port_set *open)
{
    struct sched_app *a = t->app;
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    uint16_t port = readiness_closed_domain(exposing_version(t), open);
    l->closed_port = port_watch_says_closed(&l->watch, port) ? port : 0;
    l->refusing_port = find_refusing_port(t);
    l->is_acceptable = l->is_in_grace = false;
    bool blocks = l->closed_port != 0 && !t->is_old && has_unproved_version(a);
    if (blocks != l->blocks_release) {
        l->blocks_release = blocks;
        t->verdict = listeners_verdict(t);
        task_touch(s, t);
    }
    if (!t->is_old && a->releases.count > 0 &&
        port_set_has(open, a->releases.v[a->releases.count - 1].marks.dropped_port)) {
        mark_dropped_port(a, 0);
    }
}

/* Returns when to look again. The time of the start survives a failover. */
static uint64_t note_overdue(const struct scheduler *s, struct sched_task *t)
{
    int64_t left_ms = t->started_ms + READINESS_PATIENCE_MS - s->now.wall_ms;
    if (left_ms > 0) {
        return later_ms(s->now.mono_ms, (uint64_t)left_ms);
    }
    task_edit_rare(t)->listeners.is_overdue = true;
    return MU_NEVER_MS;
}

/* Returns when to look again. */
static uint64_t
settle_listeners_of(struct scheduler *s, struct sched_task *t, struct servers others)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    uint64_t overdue_ms = note_overdue(s, t);
    struct port_set open = {0};
    port_watch_add_opened(&l->watch, &open);
    if (l->state == LISTENERS_READY) {
        judge_ready(s, t, &open);
    } else {
        judge_awaited(s, t, &open, others);
    }
    MU_VEC_RELEASE(&open);
    return sooner_ms(overdue_ms, port_watch_ask(s, t, l->state != LISTENERS_READY));
}

static void note_listening(const struct scheduler *s, struct sched_task *t)
{
    struct task_listeners *l = &task_edit_rare(t)->listeners;
    struct port_set open = {0};
    port_watch_add_opened(&l->watch, &open);
    if (open.count == 0 && !l->watch.lists_udp) {
        l->listening_ms = 0;
    } else if (l->listening_ms == 0) {
        l->listening_ms = s->now.mono_ms;
    }
    MU_VEC_RELEASE(&open);
}

/* ---- other apps ---- */

static bool has_domain(const struct mu_app *def)
{
    for (size_t i = 0; def != NULL && i < def->exposed_count; i++) {
        if (def->exposed[i].host != NULL) {
            return true;
        }
    }
    return false;
}

/* Outside the private network, a leader of 0.6.0 would ignore the results of a task's own
 * checks if others followed them. */
static bool may_watch_domains(const struct sched_task *t)
{
    return keeps_running(t) && t->confirmed && t->def->pod == NULL &&
           t->def->version_ms == t->version_ms &&
           !task_rare(t)->listeners.watch.is_begun &&
           (t->def->checks.count == 0 || t->def->is_private);
}

/* For an app that the rule of readiness.h does not cover. Nothing depends on the results
 * but refusing_port. Returns when to look again. */
static uint64_t watch_domains(struct scheduler *s, struct sched_app *a)
{
    bool has_walked = a->listeners.next_walk_ms != 0; /* its last domain may be gone */
    if (s->cfg.has_remote_master || !(has_walked || has_domain(a->def))) {
        return MU_NEVER_MS;
    }
    /* Such an app may have thousands of tasks, and each update marks it as dirty. */
    if (s->now.mono_ms < a->listeners.next_walk_ms) {
        return a->listeners.next_walk_ms;
    }
    a->listeners.next_walk_ms = later_ms(s->now.mono_ms, WALK_PAUSE_MS);
    uint64_t again_ms = MU_NEVER_MS;
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (!may_watch_domains(t)) {
            continue;
        }
        again_ms = sooner_ms(again_ms, note_overdue(s, t));
        if (task_rare(t)->listeners.is_overdue &&
            port_watch_begin_domains(t, exposing_version(t))) {
            again_ms = sooner_ms(again_ms, port_watch_ask(s, t, false));
            task_edit_rare(t)->listeners.refusing_port = find_refusing_port(t);
        }
    }
    return again_ms;
}

/* ---- the app ---- */

struct verdict listeners_verdict(const struct sched_task *t)
{
    struct verdict v = verdict_of(&t->def->checks, &t->results);
    v.is_ready = v.is_ready && !listeners_are_awaited(&task_rare(t)->listeners);
    return v;
}

void listeners_begin(const struct scheduler *s, struct sched_task *t)
{
    static const struct port_set none;
    if (has_watched_ports(s, t) &&
        (baseline_former_ports(t->app)->count > 0 ||
         readiness_closed_domain(exposing_version(t), &none) != 0)) {
        task_edit_rare(t)->listeners.state = LISTENERS_AWAITED;
    }
}

static void watch_ports(struct scheduler *s, struct sched_app *a)
{
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        const struct task_listeners *l = &task_rare(t)->listeners;
        bool is_bound = l->watch.is_begun || l->state != LISTENERS_READY;
        if (!keeps_running(t) || !(is_bound || has_watched_ports(s, t))) {
            continue;
        }
        port_watch_begin(t, exposing_version(t));
        note_listening(s, t);
    }
}

static bool shows_server(const struct sched_task *t)
{
    const struct port_watch *w = &task_rare(t)->listeners.watch;
    struct port_set open = {0};
    port_watch_add_opened(w, &open);
    readiness_keep_telling(t->def, &open);
    bool listens = open.count > 0 || w->lists_udp;
    MU_VEC_RELEASE(&open);
    return listens || docker_health_shown(t) == HEALTH_GOOD;
}

static void mark_server(struct sched_app *a)
{
    if (a->def == NULL || a->releases.count == 0 || !plug_is_compose_service(a->def) ||
        workers_was_seen_serving(a)) {
        return;
    }
    /* A leader of 0.6.0 has stored only the ports. A published service gets the mark too,
     * or it would lose its restarts with its last port. */
    bool is_server = a->listeners.known.count > 0 || !workers_include(a, a->def);
    TASK_WALK(walk, a);
    for (const struct sched_task *t; !is_server && (t = task_walk_next(&walk)) != NULL;) {
        is_server = shows_server(t);
    }
    struct release *r = &a->releases.v[a->releases.count - 1];
    r->marks.was_server = is_server;
    r->has_unstored_marks |= is_server;
}

void listeners_settle(struct scheduler *s, struct sched_app *a)
{
    mark_server(a);
    if (!is_private_service(a->def)) {
        timer_set(s, &a->listeners.timer, watch_domains(s, a));
        return;
    }
    watch_ports(s, a);
    uint64_t again_ms = MU_NEVER_MS;
    const struct servers others = count_servers(a);
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (keeps_running(t) && t->confirmed && task_rare(t)->listeners.watch.is_begun) {
            again_ms = sooner_ms(again_ms, settle_listeners_of(s, t, others));
        }
    }
    learn_ports(s, a);
    timer_set(s, &a->listeners.timer, again_ms);
}

/* ---- records ---- */

void listeners_load(struct sched_task *t, const struct scheduler_task_record *r)
{
    port_set_add_all(&t->app->listeners.known, &r->known_ports);
    if (r->awaits_ports) {
        task_edit_rare(t)->listeners.state = LISTENERS_AWAITED;
        task_edit_rare(t)->listeners.serves_early = r->serves_early;
    }
}

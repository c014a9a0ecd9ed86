/* See checks.h. The rules about which results count, and when, are those of Marathon. */
#include "checks/checks.h"

#include <stdio.h>

#include <muster/http.h>
#include <muster/time.h>

#include "apps/port_check.h"
#include "base/alloc.h"
#include "base/check.h"

#define INTERVAL_MIN_MS 1000u
/* A deployment waits for the first success of a check. To shorten that wait, the first
 * run starts within five seconds after the check's delay, even if the check's regular
 * offset in the interval is later. */
#define SOON_MS 5000u

enum {
    /* The pause before an extra run grows with the task's age, in three stages. */
    EXTRA_FIRST_PAUSE_MS = 20,
    EXTRA_PAUSE_MS = 200,
    EXTRA_LATE_MS = 60 * 1000,
    EXTRA_LATE_PAUSE_MS = 2000,
    EXTRA_END_MS = 300 * 1000,
    /* Each extra run takes some time from a budget, which may be overdrawn by the burst.
     */
    EXTRA_CONNECTION_MS = 5,
    EXTRA_COMMAND_MS = 100,
    EXTRA_BURST_MS = 1000
};

void checks_plan_init(struct check_plan *p, uint64_t seed)
{
    *p = (struct check_plan){0};
    mu_heap_init(&p->due);
    mu_prng_seed(&p->prng, seed);
}

void checks_plan_release(struct check_plan *p)
{
    mu_heap_release(&p->due);
}

uint64_t checks_deadline_ms(const struct check_plan *p)
{
    const struct mu_heap_node *top = mu_heap_top(&p->due);
    return top == NULL ? MU_NEVER_MS : top->key;
}

/* ---- the list ---- */

static bool is_same(const struct mu_check *a, const struct mu_check *b)
{
    struct mu_check x = *a, y = *b; /* copies, because struct mu_checks is not const */
    const struct mu_checks one = {.v = &x, .count = 1}, other = {.v = &y, .count = 1};
    return mu_checks_equal(&one, &other);
}

/* If the old list has an equal check, move its result to out. */
static void
inherit(struct task_checks *old, const struct mu_check *m, struct mu_check_result *out)
{
    for (size_t i = 0; i < old->list.count; i++) {
        if (is_same(&old->list.v[i], m)) {
            *out = old->results.v[i];
            old->results.v[i] = (struct mu_check_result){0};
            return;
        }
    }
}

void checks_set(struct task_checks *c, const struct mu_checks *list)
{
    MU_PRE(c->plan == NULL);
    struct task_checks old = *c;
    *c = (struct task_checks){.owner = old.owner};
    mu_checks_copy(&c->list, list);
    c->v = mu_xcalloc(list->count, sizeof(*c->v));
    for (size_t i = 0; i < list->count; i++) {
        c->v[i].of = c;
        inherit(&old, &list->v[i], mu_check_results_add(&c->results));
    }
    checks_release(&old);
}

void checks_restore(struct task_checks *c, const struct mu_check_results *known)
{
    if (known->count == c->list.count) {
        mu_check_results_copy(&c->results, known);
    }
}

void checks_release(struct task_checks *c)
{
    checks_stop(c, NULL, NULL);
    mu_checks_release(&c->list);
    mu_check_results_release(&c->results);
    free(c->v);
    c->v = NULL;
}

/* ---- the schedule ---- */

uint32_t checks_index(const struct check *x)
{
    return (uint32_t)(x - x->of->v);
}

static uint64_t interval_of(const struct mu_check *m)
{
    /* An interval of 0 would run the check without a pause. */
    return m->interval_ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : m->interval_ms;
}

/* Choose the time until the first run of x, in ms. */
static uint64_t first_wait(const struct task_checks *c, struct check *x)
{
    const struct mu_check *m = &c->list.v[checks_index(x)];
    uint64_t place = mu_prng_below(&c->plan->prng, interval_of(m));
    x->early_ms = 0;
    if (c->results.v[checks_index(x)].is_known) {
        return place; /* no deployment waits for a check that has a result */
    }
    /* As in Marathon, only checks that run inside the container wait for delaySeconds. */
    bool is_delayed = m->is_inside || m->protocol == MU_CHECK_COMMAND;
    uint64_t delay = is_delayed && m->delay_ms > c->age_ms ? m->delay_ms - c->age_ms : 0;
    x->early_ms = place - place % SOON_MS;
    return delay + place % SOON_MS;
}

static bool ends_with_success(const struct mu_check *m)
{
    return m->purpose == MU_CHECK_READINESS || plug_is_port_check(m);
}

static bool is_over(const struct task_checks *c, size_t i)
{
    return ends_with_success(&c->list.v[i]) && c->results.v[i].is_good;
}

static uint64_t clamp_ms(uint64_t ms, uint64_t least, uint64_t most)
{
    return ms < least ? least : ms > most ? most : ms;
}

static bool is_about_ports(const struct mu_check *m)
{
    return plug_is_port_check(m) || plug_is_listing(m);
}

static uint64_t extra_pause_ms(const struct check *x, uint64_t age_ms)
{
    const struct mu_check *m = &x->of->list.v[checks_index(x)];
    const char *body = x->of->results.v[checks_index(x)].body;
    /* The port is often open already when its check arrives. */
    if (is_about_ports(m) && age_ms == 0) {
        return 1;
    }
    /* A container that has opened one port may open more, but few do that late. */
    bool has_port = plug_is_listing(m) && body != NULL && body[0] != '\0';
    if (age_ms >= EXTRA_LATE_MS) {
        return EXTRA_LATE_PAUSE_MS;
    }
    return clamp_ms(age_ms / 4, EXTRA_FIRST_PAUSE_MS,
                    has_port ? EXTRA_LATE_PAUSE_MS : EXTRA_PAUSE_MS);
}

static bool awaits_news(const struct mu_check *m, const struct mu_check_result *r)
{
    if (plug_is_listing(m)) {
        return r->is_good || !r->is_known;
    }
    return (m->purpose != MU_CHECK_GENERAL || plug_is_port_check(m)) &&
           r->first_success_ms == 0;
}

/* Plan the regular run at x->slot_ms, or an extra run before it. took_ms is the time of
 * the run that has just ended: a slow check gets longer pauses, and costs more. */
static void plan_run(struct check *x, uint64_t now_ms, uint64_t took_ms)
{
    const struct task_checks *c = x->of;
    const struct mu_check *m = &c->list.v[checks_index(x)];
    bool is_command = m->protocol == MU_CHECK_COMMAND;
    uint64_t *spent_ms =
        is_command ? &c->plan->commands_spent_ms : &c->plan->connections_spent_ms;
    /* A task may get its port checks long after its start, and just before an update. */
    uint64_t age_ms = (is_about_ports(m) ? 0 : c->age_ms) + (now_ms - c->started_ms);
    uint64_t pause_ms = extra_pause_ms(x, age_ms);
    uint64_t at_ms = now_ms + (pause_ms > took_ms ? pause_ms : took_ms);
    if (*spent_ms > at_ms + EXTRA_BURST_MS) {
        at_ms = *spent_ms - EXTRA_BURST_MS;
    }
    x->is_extra = c->wants_extra_runs && m->delay_ms == 0 && age_ms < EXTRA_END_MS &&
                  awaits_news(m, &c->results.v[checks_index(x)]) && at_ms < x->slot_ms;
    if (x->is_extra) {
        /* Connections that hang must not fill the places of the regular runs. */
        uint64_t cost_ms =
            is_command ? clamp_ms(took_ms, EXTRA_COMMAND_MS, EXTRA_BURST_MS)
                       : clamp_ms(took_ms / 32, EXTRA_CONNECTION_MS, EXTRA_BURST_MS);
        *spent_ms = (*spent_ms > now_ms ? *spent_ms : now_ms) + cost_ms;
    }
    mu_heap_push(&c->plan->due, &x->due,
                 x->is_extra           ? at_ms
                 : x->slot_ms > now_ms ? x->slot_ms
                                       : now_ms);
}

void checks_start(struct task_checks *c,
                  struct check_plan *p,
                  uint64_t now_ms,
                  uint64_t age_ms)
{
    MU_PRE(c->plan == NULL);
    c->plan = p;
    c->started_ms = now_ms;
    c->age_ms = age_ms;
    for (size_t i = 0; i < c->list.count; i++) {
        if (!is_over(c, i)) {
            c->v[i].slot_ms = now_ms + first_wait(c, &c->v[i]);
            plan_run(&c->v[i], now_ms, 0);
        }
    }
}

void checks_stop(struct task_checks *c,
                 void (*forget)(void *arg, uint64_t token),
                 void *arg)
{
    for (size_t i = 0; c->plan != NULL && i < c->list.count; i++) {
        struct check *x = &c->v[i];
        if (mu_heap_has(&x->due)) {
            mu_heap_remove(&c->plan->due, &x->due);
        }
        if (x->token != 0 && forget != NULL) {
            forget(arg, x->token);
        }
        x->token = 0;
    }
    c->plan = NULL;
}

struct check *checks_take_due(struct check_plan *p, uint64_t now_ms)
{
    struct mu_heap_node *top = mu_heap_top(&p->due);
    if (top == NULL || top->key > now_ms) {
        return NULL;
    }
    struct check *x = mu_container_of(mu_heap_pop(&p->due), struct check, due);
    x->token = ++p->last_token;
    return x;
}

static void advance_slot(struct check *x, uint64_t now_ms)
{
    uint64_t interval = interval_of(&x->of->list.v[checks_index(x)]);
    uint64_t at = x->slot_ms + (x->early_ms != 0 ? x->early_ms : interval);
    x->early_ms = 0;
    if (at <= now_ms) { /* skip the missed runs, but keep the offset in the interval */
        at += ((now_ms - at) / interval + 1) * interval;
    }
    x->slot_ms = at;
}

/* ---- outcomes ---- */

static bool is_http(const struct mu_check *m)
{
    return m->protocol == MU_CHECK_HTTP || m->protocol == MU_CHECK_HTTPS;
}

static bool is_good(const struct mu_check *m, const struct mu_probe_outcome *o)
{
    if (o->end != MU_PROBE_ANSWERED) {
        return false;
    }
    if (!is_http(m)) {
        /* A command is good if its exit status is 0. For TCP, the status 1 means that the
         * connection was made. */
        return m->protocol == MU_CHECK_COMMAND ? o->status == 0 : o->status == 1;
    }
    for (size_t i = 0; i < m->status_count; i++) {
        if (m->statuses[i] == o->status) {
            return true;
        }
    }
    /* As in Marathon, 200 to 399 are good if the check names no status. */
    return m->status_count == 0 && o->status >= 200 && o->status < 400;
}

/* Some outcomes are neither a success nor a failure. With Marathon's ignoreHttp1xx, an
 * answer with a status of 1xx is such an outcome. As in Mesos, a check that the agent
 * could not run is neither a success nor a failure. If such a check counted as a failure,
 * a Docker engine that hangs would make healthy tasks fail. */
static bool says_nothing(const struct mu_check *m, const struct mu_probe_outcome *o)
{
    if (o->end == MU_PROBE_NOT_MADE) {
        return true;
    }
    return m->ignore_1xx && is_http(m) && o->end == MU_PROBE_ANSWERED &&
           o->status >= 100 && o->status < 200;
}

static char *cause_of(const struct mu_check *m,
                      const struct mu_probe *probe,
                      const struct mu_probe_outcome *o)
{
    if (o->end == MU_PROBE_TIMED_OUT) {
        bool is_whole = probe->timeout_ms % 1000 == 0;
        return mu_xasprintf("timed out after %llu %s",
                            (unsigned long long)probe->timeout_ms / (is_whole ? 1000 : 1),
                            is_whole ? "s" : "ms");
    }
    if (o->end == MU_PROBE_ANSWERED && is_http(m)) {
        return mu_xasprintf("%d %s", o->status, mu_http_status_text(o->status));
    }
    return mu_xstrdup(o->text == NULL ? "failed" : o->text);
}

/* As in Marathon, failures during the grace period are ignored until the check has
 * succeeded once. */
static bool is_in_grace(const struct task_checks *c, size_t i, uint64_t now_ms)
{
    return c->list.v[i].purpose == MU_CHECK_HEALTH &&
           c->results.v[i].first_success_ms == 0 &&
           c->age_ms + (now_ms - c->started_ms) < c->list.v[i].grace_ms;
}

static void write_result(struct mu_check_result *r,
                         const struct mu_check *m,
                         const struct mu_probe *probe,
                         const struct mu_probe_outcome *o,
                         int64_t wall_ms)
{
    r->is_known = true;
    r->is_good = is_good(m, o);
    r->status = o->end == MU_PROBE_ANSWERED ? o->status : 0;
    if (r->is_good) {
        r->failures = 0;
        r->last_success_ms = wall_ms;
        r->first_success_ms = r->first_success_ms == 0 ? wall_ms : r->first_success_ms;
    } else {
        r->failures += r->failures < UINT32_MAX;
        r->last_failure_ms = wall_ms;
        free(r->cause);
        r->cause = cause_of(m, probe, o);
    }
    if (m->keep_response) {
        mu_text_set(&r->content_type, o->content_type);
        mu_text_set(&r->body, o->body);
    }
}

/* A failure during the grace period is not stored as a result. But users want to know why
 * the task is not healthy yet, so keep the cause, and report it when it changes. */
static enum check_news note_ignored(struct mu_check_result *r, char *cause)
{
    bool is_new = r->cause == NULL || strcmp(r->cause, cause) != 0;
    free(r->cause);
    r->cause = cause;
    return is_new ? CHECK_COUNTED : CHECK_NOTHING_NEW;
}

/* Decide if the new result must be reported. A change in the counters or times alone is
 * not reported. The exception is a failed health check: each failure is reported, because
 * Marathon counts them. */
static enum check_news news_of(const struct mu_check *m,
                               const struct mu_check_result *old,
                               const struct mu_check_result *now)
{
    if (ends_with_success(m) && now->is_good) {
        return CHECK_READY;
    }
    bool is_counted = m->purpose == MU_CHECK_HEALTH && !now->is_good;
    bool has_changed = !old->is_known || old->is_good != now->is_good ||
                       (m->purpose != MU_CHECK_HEALTH && old->status != now->status);
    return is_counted || has_changed ? CHECK_COUNTED : CHECK_NOTHING_NEW;
}

static bool has_same_body(const struct mu_check_result *r,
                          const struct mu_probe_outcome *o)
{
    return strcmp(r->body != NULL ? r->body : "", o->body != NULL ? o->body : "") == 0;
}

enum check_news checks_probed(struct task_checks *c,
                              const struct mu_probe *probe,
                              const struct mu_probe_outcome *o,
                              struct mu_now now)
{
    if (c->plan == NULL || probe->check >= c->list.count ||
        c->v[probe->check].token != probe->token) {
        return CHECK_NOTHING_NEW; /* the checks were stopped or replaced */
    }
    size_t i = probe->check;
    const struct mu_check *m = &c->list.v[i];
    enum check_news news = CHECK_NOTHING_NEW;
    bool is_ignored = !is_good(m, o) && is_in_grace(c, i, now.mono_ms);
    struct check *x = &c->v[i];
    bool counts = x->is_extra ? is_good(m, o) : !says_nothing(m, o);
    if (counts && is_ignored) {
        news = note_ignored(&c->results.v[i], cause_of(m, probe, o));
    } else if (counts) {
        struct check_health before = checks_health(c);
        bool has_other_ports = plug_is_listing(m) && !has_same_body(&c->results.v[i], o);
        struct mu_check_result old = c->results.v[i]; /* its strings may be freed below */
        write_result(&c->results.v[i], m, probe, o, now.wall_ms);
        news = checks_differ(before, checks_health(c))
                   ? CHECK_HEALTH
                   : news_of(m, &old, &c->results.v[i]);
        /* The scheduler stops asking once it has a listing, so a change must arrive. */
        news = has_other_ports ? CHECK_READY : news;
    }
    x->token = 0;
    /* The success of an extra run replaces a regular one that is early or overdue. */
    if (!x->is_extra || (counts && (x->early_ms != 0 || x->slot_ms <= now.mono_ms))) {
        advance_slot(x, now.mono_ms);
    }
    if (!is_over(c, i)) {
        plan_run(x, now.mono_ms, now.mono_ms - x->due.key);
    }
    return news;
}

/* The health is bad as soon as one check fails. It is good only if all checks succeed. */
struct check_health checks_health(const struct task_checks *c)
{
    bool is_any = false, is_all_known = true;
    for (size_t i = 0; i < c->list.count; i++) {
        const struct mu_check_result *r = &c->results.v[i];
        if (c->list.v[i].purpose != MU_CHECK_HEALTH) {
            continue;
        }
        if (r->is_known && !r->is_good) {
            return (struct check_health){.is_known = true, .is_good = false};
        }
        is_any = true;
        is_all_known = is_all_known && r->is_known;
    }
    return (struct check_health){.is_known = is_any && is_all_known,
                                 .is_good = is_any && is_all_known};
}

/* See waiting.h. */
#include "machine/waiting.h"

#include <inttypes.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/wording.h"
#include "containers/images/pins.h"
#include "domain/app/verdict.h"
#include "machine/apps/apps.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/handover.h"
#include "machine/deployments/order.h"
#include "machine/deployments/resolving.h"
#include "machine/deployments/stops.h"
#include "machine/health/explain.h"
#include "machine/health/replacements.h"
#include "machine/holdups.h"
#include "machine/homes/homes.h"
#include "machine/homes/lending.h"
#include "machine/homes/missing.h"
#include "machine/homes/resize.h"
#include "machine/homes/restore.h"
#include "machine/hosts/every_host.h"
#include "machine/launch/backoff.h"
#include "machine/launch/demand.h"
#include "machine/launch/needs.h"
#include "machine/launch/partners.h"
#include "machine/launch/spread.h"
#include "machine/machine.h"
#include "machine/orphans/wait.h"
#include "machine/releases/migration.h"
#include "machine/releases/runs.h"
#include "machine/releases/shared_files.h"
#include "machine/releases/stalls.h"
#include "machine/states.h"
#include "machine/store/commits.h"
#include "machine/tasks/absence.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"
#include "machine/timers.h"

#define NO_OFFERS_MS 5000u

/* ---- instances that start, or whose agent is unreachable ---- */

/* The number of tasks in one class, and the task that has waited for the longest time. */
struct late {
    uint32_t count;
    const struct sched_task *first;
    uint64_t since_ms;
};

struct lates {
    struct late starting, unreachable, ending;
    struct late held;             /* tasks whose kills the master holds */
    struct late silent, returned; /* tasks/absence.h */
};

static void note_late(struct late *late, const struct sched_task *t, uint64_t since_ms)
{
    late->count++;
    if (late->first == NULL || since_ms < late->since_ms ||
        (since_ms == late->since_ms && strcmp(t->id, late->first->id) < 0)) {
        late->first = t;
        late->since_ms = since_ms;
    }
}

/* An app may have very many tasks, so one loop finds all that the texts need. `ending`,
 * `held`, `silent` and `returned` are complete only with wants_ending. */
static struct lates find_lates(const struct sched_app *a, bool wants_ending)
{
    struct lates l = {0};
    uint32_t left =
        tally_both(&a->tally, CLASS_STARTING) + tally_both(&a->tally, CLASS_UNREACHABLE);
    TASK_WALK(walk, a);
    for (const struct sched_task *t;
         (left > 0 || wants_ending) && (t = task_walk_next(&walk)) != NULL;) {
        enum task_class class = t->is_counted ? t->counted_class : CLASS_COUNT;
        left -= class == CLASS_STARTING || class == CLASS_UNREACHABLE;
        /* A task in TASK_PREPARING waits for the registry and not for its agent. */
        if (t->phase != TASK_LAUNCHED) {
            continue;
        }
        if (task_rare(t)->held_for != NULL) {
            note_late(&l.held, t, 0);
        }
        if (class == CLASS_STARTING) {
            note_late(&l.starting, t, t->launched_ms);
        } else if (class == CLASS_UNREACHABLE) {
            note_late(&l.unreachable, t, task_rare(t)->unreachable_ms);
        } else if ((class == CLASS_UNSURE || class == CLASS_SILENT) &&
                   t->absence != ABSENCE_NONE) {
            note_late(t->absence == ABSENCE_RETURNED ? &l.returned : &l.silent, t, 0);
        } else if (class == CLASS_KILLING) {
            note_late(&l.ending, t, t->launched_ms);
        }
    }
    return l;
}

/* The result is 0 if since_ms is in the future. */
static uint64_t seconds_since(uint64_t since_ms, uint64_t now_ms)
{
    return now_ms > since_ms ? (now_ms - since_ms) / 1000 : 0;
}

static void put_starting(struct late late, uint64_t now_ms, struct mu_buf *out)
{
    if (late.count == 0) {
        return;
    }
    (void)mu_buf_printf(
        out, ", %" PRIu32 " starting, the longest for %" PRIu64 " s: the agent on %s ",
        late.count, seconds_since(late.since_ms, now_ms), late.first->host->name);
    /* If the agent has not reported its progress, list the usual steps of a launch. */
    if (task_rare(late.first)->doing != NULL) {
        (void)mu_buf_printf(out, "is %s", task_rare(late.first)->doing);
    } else {
        (void)mu_buf_puts(out, "is fetching its files, pulling its image or starting it");
    }
}

static void put_unreachable(const struct sched_app *a,
                            struct late late,
                            uint64_t now_ms,
                            struct mu_buf *out)
{
    if (late.count == 0) {
        return;
    }
    (void)mu_buf_printf(
        out,
        ", %" PRIu32 " unreachable, the longest for %" PRIu64 " s: the agent "
        "on %s cannot be reached",
        late.count, seconds_since(late.since_ms, now_ms), late.first->host->name);
    /* A deleted app has no definition, so use the definition that the task was launched
     * from. */
    const struct mu_app *def = a->def != NULL ? a->def : late.first->def;
    if (def->every_host) {
        return; /* no other host gets a replacement */
    }
    if (def->unreachable.disabled) {
        (void)mu_buf_puts(out, ", and unreachableStrategy forbids a replacement");
        return;
    }
    /* This is the time at which on_unreachable_timer() in timeouts.c lets the app replace
     * the task. */
    uint64_t at_ms = later_ms(late.since_ms, def->unreachable.inactive_after_ms);
    (void)mu_buf_printf(out, ", and the task will be replaced in %" PRIu64 " s",
                        seconds_since(now_ms, at_ms));
}

bool waiting_is_on_its_way(const struct sched_app *a)
{
    return tally_both(&a->tally, CLASS_STARTING) > 0 ||
           tally_both(&a->tally, CLASS_UNREACHABLE) > 0;
}

void waiting_put_on_its_way(const struct sched_app *a,
                            uint64_t now_ms,
                            struct mu_buf *out)
{
    struct lates lates = find_lates(a, false);
    put_starting(lates.starting, now_ms, out);
    put_unreachable(a, lates.unreachable, now_ms, out);
}

/* ---- deployments ---- */

/* During a step, a text becomes the stored reason of a failed release. That must not name
 * tasks and quotas that are hidden from some of its readers. */
static bool may_name_others(const struct scheduler *s)
{
    return s->out == NULL;
}

/* Return the word that describes an instance of def that is up. The word depends on the
 * app's checks. */
static const char *up_means(const struct mu_app *def, bool awaits_port)
{
    bool health = false, readiness = awaits_port;
    for (size_t i = 0; def != NULL && i < def->checks.count; i++) {
        health = health || def->checks.v[i].purpose == MU_CHECK_HEALTH;
        readiness = readiness || def->checks.v[i].purpose == MU_CHECK_READINESS;
    }
    return health && readiness ? "healthy and ready"
           : health            ? "healthy"
           : readiness         ? "ready"
                               : "running";
}

/* "/a: 1 of 4 healthy, 2 not yet, 1 unhealthy", or for a service "web: 1 of 4 new
 * instances healthy, 2 being checked, 1 unhealthy" */
static void
put_progress(const struct sched_app *a, const struct goal *g, struct mu_buf *out)
{
    const uint32_t *new = a->tally.n[0], *old = a->tally.n[1];
    /* A restart replaces the old instances, so old instances do not count as progress. */
    bool all = g->mode != GOAL_RESTART && g->canaries == 0;
    uint32_t up = new[CLASS_UP] + (all ? old[CLASS_UP] : 0);
    uint32_t settling = new[CLASS_SETTLING] + new[CLASS_FRESH] +
                        (all ? old[CLASS_SETTLING] + old[CLASS_FRESH] : 0);
    uint32_t sick = new[CLASS_SICK] + (all ? old[CLASS_SICK] : 0);
    bool is_service = plug_has_project(app_newest_def(a));
    const char *counted = g->canaries > 0 ? "canaries " : "";
    if (is_service && g->canaries == 0) {
        counted = all ? "instances " : "new instances ";
    }
    (void)mu_buf_printf(
        out, "%s: %" PRIu32 " of %" PRIu32 " %s%s", app_name(a), up,
        g->canaries > 0        ? g->canaries
        : g->mode == GOAL_STOP ? 0
                               : g->count,
        counted,
        up_means(g->canaries > 0 ? a->def : g->def, explain_find_closed(a, all) != NULL));
    if (settling > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " %s", settling,
                            is_service ? "being checked" : "not yet");
    }
    if (sick > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " unhealthy", sick);
    }
}

static void put_watch(const struct sched_app *a, uint64_t now_ms, struct mu_buf *out)
{
    const struct release_watch *w = &a->deployment->states[a->change].watch;
    if (w->phase == MU_PHASE_AWAITS_PROMOTION) {
        (void)mu_buf_printf(out, ", until somebody runs 'muster deployment promote %s'",
                            a->id + 1);
    } else if (w->phase == MU_PHASE_WATCHING && !w->wants_promotion && a->def != NULL) {
        uint64_t end_ms = release_watch_end_ms(a->def, w);
        (void)mu_buf_printf(out, ", watched for another %" PRIu64 " s",
                            seconds_since(now_ms, end_ms + 999));
        if (now_ms < end_ms && now_ms >= later_ms(w->up_ms, a->def->release.watch_ms)) {
            (void)mu_buf_puts(out, ", because the traffic comparison has no result yet");
        }
    }
}

/* Return how long the scheduler has been asking for offers without receiving any. Returns
 * 0 if that time is below NO_OFFERS_MS, because the master may need a few seconds after
 * REVIVE to offer the free resources. */
static uint64_t without_offers_ms(const struct scheduler *s, uint64_t now_ms)
{
    const struct demand *d = &s->demand;
    uint64_t since_ms = d->offered_ms > d->revived_ms ? d->offered_ms : d->revived_ms;
    bool is_asking = d->revives > 0 && !d->new_work && now_ms > since_ms;
    return is_asking && now_ms - since_ms >= NO_OFFERS_MS ? now_ms - since_ms : 0;
}

/* An app with persistent volumes can start an instance only in a home, which is the
 * reserved resources and volumes on one agent (homes/homes.h). Return a home of the app
 * that has its volumes and waits for a task, or NULL if there is none. */
static const struct sched_home *awaited_home(const struct scheduler *s,
                                             const struct sched_app *a)
{
    const struct sched_home *found = NULL;
    for (const struct sched_home *h = homes_first(s, a->id); h != NULL;
         h = homes_next(s, h)) {
        bool is_awaited = h->is_wanted && h->task == NULL && h->state == HOME_MADE;
        found = is_awaited ? h : found;
    }
    return found;
}

/* Returns true if an instance is held or lost, and then says so. */
static bool
put_stopped_home(const struct scheduler *s, const struct sched_app *a, struct mu_buf *out)
{
    for (const struct sched_home *h = homes_first(s, a->id); h != NULL;
         h = homes_next(s, h)) {
        if (h->is_wanted && h->pause.phrase != NULL) {
            (void)mu_buf_printf(out, "the instance waits for %s", h->pause.phrase);
            return true;
        }
        if (h->is_wanted && h->is_lost) {
            missing_put_waiting(s, a->launch.def, h, out);
            return true;
        }
    }
    return false;
}

/* Append the refusal of an offer of this agent, and what else is known about it. */
static void put_refusal(const struct scheduler *s,
                        const struct sched_app *a,
                        const char *text,
                        const struct mu_agent_id *agent_id,
                        uint16_t missed_port,
                        struct mu_buf *out)
{
    (void)mu_buf_puts(out, text);
    if (missed_port != 0 && may_name_others(s)) {
        holdups_put_port(s, a, agent_id, missed_port, out);
    }
}

static void
put_vacancy(const struct scheduler *s, const struct sched_app *a, struct mu_buf *out)
{
    const struct slot_of_host *slot = slots_find_vacant(a);
    const struct mu_offer *host = &slot->host->all;
    if (slot->refusal != NULL) {
        put_refusal(s, a, slot->refusal, &host->agent_id, slot->missed_port, out);
    } else {
        (void)mu_buf_printf(out,
                            "there is no offer of %s: the host is full, or another "
                            "framework holds its offer",
                            host->hostname);
    }
}

/* Returns true if the app waits for another app's volume. If no host takes that app, its
 * obstacle is the one that the user has to remove. */
static bool
put_lender(const struct scheduler *s, const struct mu_app *def, struct mu_buf *out)
{
    if (def->borrows.count == 0 || lending_find(s, def, NULL, out) != NULL) {
        return false;
    }
    for (size_t i = 0; i < def->borrows.count; i++) {
        const struct plug_borrow borrow = plug_borrow_at(def, i);
        const char *id = borrow.lender;
        const struct sched_app *lender = app_get(s, id);
        const char *refusal = lender != NULL ? needs_refusal(&lender->launch) : "";
        if (refusal[0] != '\0' && homes_first(s, id) == NULL) {
            (void)mu_buf_printf(out, "; no host takes %s: %s", id, refusal);
            break;
        }
    }
    return true;
}

/* Returns true if the scheduler itself holds the launch back, and then says why. */
static bool put_own_hold(const struct scheduler *s,
                         const struct sched_app *a,
                         uint64_t now_ms,
                         struct mu_buf *out)
{
    return orphans_put_wait(s, a->launch.def, now_ms, out) ||
           put_lender(s, a->launch.def, out) ||
           (plug_images_are_pending(a->launch.def) && resolving_put_waiting(s, a, out)) ||
           partners_put_waiting(s, a, out);
}

/* Returns true if the app must go to the host of another app's volumes, and then says why
 * it is not there yet. */
static bool put_tie(const struct scheduler *s,
                    const struct sched_app *a,
                    uint64_t now_ms,
                    struct mu_buf *out)
{
    const struct mu_app *def = a->launch.def;
    const struct sched_home *h = def->borrows.count > 0 ? lending_find(s, def, NULL, NULL)
                                 : def->disk_count > 0  ? lending_anchor(s, a->id)
                                                        : NULL;
    if (h == NULL) {
        return false;
    }
    const char *refusal = needs_refusal(&a->launch);
    if (plug_is_in_project_of(def, h->app_id)) {
        (void)mu_buf_printf(
            out, "the service must be on %s, which has its volumes: ", h->host);
    } else {
        (void)mu_buf_printf(out, "the app must be on %s, which has the volumes of %s: ",
                            h->host, h->app_id);
    }
    if (!holdups_put_drain(s, h->agent_id.s, now_ms, "", out)) {
        (void)mu_buf_puts(out, refusal[0] != '\0'
                                   ? refusal
                                   : "there is no offer of this host ('muster node list' "
                                     "shows whether it has capacity and takes tasks)");
    }
    return true;
}

static void put_awaited_home(const struct scheduler *s,
                             const struct mu_app *def,
                             const struct sched_home *h,
                             uint64_t now_ms,
                             struct mu_buf *out)
{
    const struct match_request in = {.app = def,
                                     .place = {h->host, &h->attributes},
                                     .abilities = h->abilities,
                                     .runtimes = h->runtimes,
                                     .is_tied = true};
    struct match_result unfit = {0};
    bool is_reinstalled = mu_omap_get(&s->hosts.all, h->agent_id.s) == NULL &&
                          absence_has_agent_on(s, h->host);
    if (h->is_missing || is_reinstalled) {
        missing_put_waiting(s, def, h, out);
    } else if (holdups_put_drain(
                   s, h->agent_id.s, now_ms,
                   "the instance waits for the host of its volumes: ", out)) {
        return;
    } else if (h->resize.why != NULL) {
        (void)mu_buf_printf(
            out, "the instance waits for capacity on %s, which has its volumes: %s",
            h->host, h->resize.why);
    } else if (!match_kind(&in, &unfit)) {
        (void)mu_buf_printf(out, "%s; this host has the volumes of the instance",
                            unfit.text);
    } else if (launch_network_bars(s->cfg.network, def, h->agent_id.s, out)) {
        (void)mu_buf_puts(out, "; this host has the volumes of the instance");
    } else {
        /* The host may be rebooting, unreachable or full. Only the master knows which. */
        (void)mu_buf_printf(
            out,
            "the instance waits for an offer of %s, which has its volumes "
            "('muster node list' shows whether this host takes tasks)",
            h->host);
    }
}

/* The instance may start on any host, but none has taken it. */
static void put_lack_of_host(const struct scheduler *s,
                             const struct sched_app *a,
                             uint64_t now_ms,
                             struct mu_buf *out)
{
    if (needs_refusal(&a->launch)[0] != '\0') {
        const struct need *n = a->launch.need;
        put_refusal(s, a, needs_refusal(&a->launch), n != NULL ? &n->refused_agent : NULL,
                    n != NULL ? n->missed_port : 0, out);
        (void)holdups_put_drain(s, NULL, now_ms, "; ", out);
    } else if (holdups_put_drain(s, NULL, now_ms, "there is no offer yet, and ", out)) {
        return;
    } else if (without_offers_ms(s, now_ms) > 0) {
        (void)mu_buf_printf(out,
                            "there has been no offer for %" PRIu64
                            " s: the agents have no free resources, other frameworks "
                            "hold the offers, or the agents take no tasks ('muster node "
                            "list' and GET /health on an agent say why)",
                            without_offers_ms(s, now_ms) / 1000);
    } else {
        (void)mu_buf_puts(out, "there is no offer yet");
    }
}

void waiting_put_launch(const struct scheduler *s,
                        const struct sched_app *a,
                        uint64_t now_ms,
                        struct mu_buf *out)
{
    /* Name only the first obstacle. Later obstacles do not matter yet. */
    uint64_t left = backoff_left(&a->launch.backoff, now_ms);
    if (put_stopped_home(s, a, out)) {
        return;
    }
    if (left > 0) {
        (void)mu_buf_printf(
            out, "the next start is delayed after a failure for another %" PRIu64 " s",
            (left + 999) / 1000);
    } else if (s->link != LINK_SUBSCRIBED) {
        (void)mu_buf_puts(out, "the app scheduler has no connection to a master");
    } else if (!s->framework_stored) {
        (void)mu_buf_puts(out, "the registry is storing the framework id");
    } else if (store_slow_ms(s, now_ms) > 0) {
        store_put_slow(s, now_ms, out);
    } else if (s->launches.paused_until_ms > now_ms) {
        (void)mu_buf_puts(out, "the registry could not store the last launch");
    } else if (restore_awaited(s, a->id) != NULL) {
        restore_put_waiting(restore_awaited(s, a->id), needs_refusal(&a->launch), out);
    } else if (put_own_hold(s, a, now_ms, out)) {
        return;
    } else if (awaited_home(s, a) != NULL) {
        put_awaited_home(s, a->launch.def, awaited_home(s, a), now_ms, out);
    } else if ((may_name_others(s) && holdups_put_quota(s, a->launch.def, now_ms, out)) ||
               put_tie(s, a, now_ms, out)) {
        return;
    } else if (vacancies_keep_waiting(s, a)) {
        (void)mu_buf_printf(out, "the free capacity is held for another %s's replacement",
                            plug_app_noun(a->launch.def));
    } else if (a->launch.spread.passed_in > 0 && spread_is_waiting(a, now_ms)) {
        (void)mu_buf_printf(out,
                            "the launch waits up to 1 s for an offer of a host with "
                            "fewer instances of the %s",
                            plug_app_noun(a->launch.def));
    } else if (slots_find_vacant(a) != NULL) {
        put_vacancy(s, a, out);
    } else {
        put_lack_of_host(s, a, now_ms, out);
    }
}

static void
put_pending(const struct scheduler *s, const struct sched_app *a, struct mu_buf *out)
{
    if (a->def == NULL || !plug_images_are_pending(a->def) || a->def->instances == 0) {
        return;
    }
    (void)mu_buf_puts(out, ", and ");
    if (!resolving_put_waiting(s, a, out)) {
        (void)mu_buf_puts(out, "no host that can run the new version was found to ask "
                               "for the digest of its image");
    }
}

static void put_ending(uint32_t ending, const struct lates *lates, struct mu_buf *out)
{
    (void)mu_buf_printf(out, ", %" PRIu32 " ending", ending);
    struct late late = lates->ending;
    /* Name the host, because its agent may be down even if the master has not noticed
     * that yet. */
    if (lates->held.first != NULL) {
        (void)mu_buf_printf(out, " (waiting for %s)",
                            task_rare(lates->held.first)->held_for);
    } else if (late.first != NULL) {
        bool is_away = late.first->state == MU_TASK_UNREACHABLE;
        (void)mu_buf_printf(out, " (the oldest on %s%s)", late.first->host->name,
                            is_away ? ", whose agent is unreachable" : "");
    }
}

static void put_absent(struct late late, const char *what, struct mu_buf *out)
{
    if (late.count > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " unknown (%s %s)", late.count,
                            late.first->host->name, what);
    }
}

static void put_unready_volumes(const struct scheduler *s,
                                const struct sched_app *a,
                                uint64_t now_ms,
                                struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%s: its volumes are not ready: ", app_name(a));
    if (a->launch.want > 0) {
        waiting_put_launch(s, a, now_ms, out);
    } else {
        (void)mu_buf_puts(out, "the registry is storing them");
    }
}

static bool put_wait_for_jobs(const struct scheduler *s,
                              const struct sched_app *a,
                              struct mu_buf *out)
{
    if (a->deployment == NULL) {
        return false;
    }
    const struct sched_app *runner =
        release_awaited_job(a) != NULL ? a : shared_files_find_job(s, a);
    if (runner != NULL) {
        runs_put_waiting(s, runner, app_name(a), out);
        put_pending(s, a, out);
        return true;
    }
    const struct sched_app *unstopped = shared_files_find_unstopped(s, a);
    if (unstopped != NULL) {
        (void)mu_buf_printf(out, "%s: it starts when %s has stopped", app_name(a),
                            app_name(unstopped));
    }
    return unstopped != NULL;
}

void waiting_put_app(const struct scheduler *s,
                     const struct sched_app *a,
                     uint64_t now_ms,
                     struct mu_buf *out)
{
    if (stops_put_waiting(s, a, out) || order_put_waiting(s, a, now_ms, out)) {
        return;
    }
    if (put_wait_for_jobs(s, a, out)) {
        return;
    }
    if (goal_only_holds(a)) {
        put_unready_volumes(s, a, now_ms, out);
        return;
    }
    struct goal g;
    goal_of(a, &g);
    uint32_t ending = tally_both(&a->tally, CLASS_KILLING);
    uint32_t unsure =
        tally_both(&a->tally, CLASS_UNSURE) + tally_both(&a->tally, CLASS_SILENT);
    /* The tasks that are being killed are listed as `ending`. */
    uint32_t old = tally_present(&a->tally, 1) - a->tally.n[1][CLASS_KILLING];
    struct lates lates = find_lates(a, ending + unsure > 0);
    put_progress(a, &g, out);
    put_watch(a, now_ms, out);
    if (failure_tolerated(a) != NULL && a->failure->message != NULL) {
        (void)mu_buf_printf(out, ", after a failure on %s (%.200s)", a->failure->host,
                            a->failure->message);
    }
    if (g.mode == GOAL_RESTART && old > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " old %s", old,
                            plug_has_project(g.def) ? "still to be replaced" : "left");
        resize_put_waiting(s, a->id, out);
        if (a->launch.want == 0 && lending_must_wait(s, g.def)) {
            (void)mu_buf_puts(out, ", and ");
            (void)lending_find(s, g.def, NULL, out);
        }
        ahead_put_waiting(s, a, now_ms, out);
    }
    if (ending > 0) {
        put_ending(ending, &lates, out);
    }
    put_absent(lates.silent, "is unresponsive", out);
    put_absent(lates.returned, "has just returned", out);
    unsure -= lates.silent.count + lates.returned.count;
    if (unsure > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " with no status since the last failover",
                            unsure);
    }
    if (slots_are_wanted(g.def) && every_host_awaits_agents(s, a)) {
        (void)mu_buf_puts(out, ", and agents may still return after the failover");
    } else if (slots_are_wanted(g.def) && g.count == 0) {
        (void)mu_buf_puts(out, ", and no host meets the constraints and can run it");
    }
    put_starting(lates.starting, now_ms, out);
    put_unreachable(a, lates.unreachable, now_ms, out);
    handover_put_app(s, a, out);
    replacements_waiting_for(a, out);
    /* A restart replaces the old instances, so their checks do not matter. */
    explain_put_checks(a, g.mode != GOAL_RESTART && g.canaries == 0, now_ms, out);
    if (!plug_images_are_pending(a->launch.def)) {
        put_pending(s, a, out);
    }
    if (a->launch.want > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " to launch: ", a->launch.want);
        waiting_put_launch(s, a, now_ms, out);
    } else if (store_slow_ms(s, now_ms) > 0) {
        mu_buf_puts(out, ", ");
        store_put_slow(s, now_ms, out);
    }
}

static const struct sched_app *first_awaited_app(const struct scheduler *s,
                                                 const struct deployment *d)
{
    const struct mu_deployment_step *step = &d->plan.steps[d->current - 1];
    /* An app that only waits for another one has less to tell. */
    const struct sched_app *dependant = NULL;
    for (size_t i = 0; i < step->count; i++) {
        const struct sched_app *a = app_get(s, step->actions[i].app_id);
        if (a != NULL && a->deployment == d && !goal_ends_step(a)) {
            if (d->states[a->change].awaited == NULL) {
                return a;
            }
            dependant = dependant != NULL ? dependant : a;
        }
    }
    if (dependant != NULL) {
        return dependant;
    }
    const char *id = release_find_watched(d);
    return id != NULL ? app_get(s, id) : NULL;
}

/* The id of an app that holds up the rollback of d, or NULL. */
static const char *find_undecided_app(const struct scheduler *s,
                                      const struct deployment *d)
{
    for (size_t i = 0; d->release.halt == HALT_FAILING && i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if (d->states[i].may_migrate &&
            migration_since(app_get(s, c->app_id), release_old_version(c)).state ==
                MIGRATION_UNDECIDED) {
            return c->app_id;
        }
    }
    return NULL;
}

void waiting_put_deployment(const struct scheduler *s,
                            const struct deployment *d,
                            uint64_t now_ms,
                            struct mu_buf *out,
                            struct mu_deployment_row *row)
{
    const char *undecided = find_undecided_app(s, d);
    if (undecided != NULL) {
        row->awaited_app = undecided;
        (void)mu_buf_printf(out,
                            "%s: the release has failed, and this service is rolled back "
                            "only if its new instances exit within %u s",
                            app_name_of(s, undecided), MIGRATION_QUICK_EXIT_MS / 1000);
        return;
    }
    if (d->state == DEPLOYMENT_ENDING || d->trim == TRIM_STORING || d->current == 0 ||
        d->release.halt == HALT_FAILING) {
        (void)mu_buf_puts(out, "the registry");
        if (store_slow_ms(s, now_ms) > 0) {
            store_explain(s, out);
        }
        return;
    }
    if (d->release.halt == HALT_PAUSED) {
        const char *id = d->changes[d->release.culprit].app_id;
        row->awaited_app = id;
        (void)mu_buf_printf(
            out,
            "%s: the release has failed and is paused, until somebody runs "
            "'muster deployment promote %s' or 'muster deployment cancel %s'",
            app_name_of(s, id), id + 1, id + 1);
        return;
    }
    row->serves = goal_all_serve(s, d);
    row->is_crashing = goal_any_crashes(s, d);
    stalls_describe(s, d, now_ms, row);
    /* Describe only one app, because a step may have thousands of apps. */
    const struct sched_app *a = first_awaited_app(s, d);
    if (a != NULL) {
        waiting_put_app(s, a, now_ms, out);
        struct goal g;
        goal_of(a, &g);
        row->awaited_app = a->id;
        row->has_canaries = g.canaries > 0;
        row->wait = release_awaited_job(a) != NULL ? MU_WAIT_JOB
                    : a->launch.want > 0           ? MU_WAIT_LAUNCH
                                                   : MU_WAIT_INSTANCES;
    }
}

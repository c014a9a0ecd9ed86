/* See guard.h. */
#include "guard.h"

#include "apps/app_ports.h"
#include "kit/alloc.h"
#include "services/traffic/evidence.h"
#include "services/traffic/protocol.h"

enum {
    /* A report may still have requests from before the new instance was ready. */
    REPORT_LAG_MS = 1500,
    ALL_PPM = 1000000
};

struct front {
    const struct mu_app *app;
    struct jdg_outage_facts facts;
};

struct front_search {
    struct jdg_guard *guard;
    struct jdg_recent *recent;
    uint64_t now_ms;
};

static bool has_only_inner_ports(const struct mu_app *app)
{
    for (size_t i = 0; i < plug_port_count(app); i++) {
        const struct plug_exposure e = plug_exposure_of(app, i);
        if (e.has_host || e.has_public) {
            return false;
        }
    }
    return plug_port_count(app) > 0;
}

static bool is_in_front(const struct jdg_release *r, const struct mu_app_row *other)
{
    if (jdg_project_depends_on(r->core, other->app, r->app->id)) {
        return true;
    }
    /* Without depends_on, this is a guess. A service that changes too is judged by its
     * own requests, which is more exact. */
    return other->deployment_count == 0 && has_only_inner_ports(r->app) &&
           !jdg_project_depends_on(r->core, r->app, other->app->id);
}

static void consider_front(void *arg, const void *row)
{
    const struct front_search *s = arg;
    const struct jdg_release *r = &s->guard->release;
    const struct mu_app *other = ((const struct mu_app_row *)row)->app;
    const struct jdg_baseline baseline = jdg_recent_get(s->recent, other->id, s->now_ms);
    if (baseline.counts.requests == 0 || other->traffic_action != MU_TRAFFIC_DEFAULT ||
        !is_in_front(r, row)) {
        return;
    }
    struct front *f = PLUG_NEW(struct front);
    *f = (struct front){
        mu_app_ref(other),
        {.baseline = baseline, .min_requests = r->min_requests, .is_indirect = true}};
    (void)mu_map_put(&s->guard->fronts, other->id, f);
}

void jdg_guard_init(struct jdg_guard *g,
                    const struct jdg_release *release,
                    const struct jdg_baseline *baseline,
                    struct jdg_recent *recent,
                    uint64_t now_ms)
{
    *g = (struct jdg_guard){
        .release = *release,
        .is_on = true,
        .own = {.baseline = *baseline, .min_requests = release->min_requests}};
    struct front_search s = {g, recent, now_ms};
    /* A rollback would only make it load its data a second time. */
    if (!jdg_project_may_be_loading(release->app)) {
        jdg_project_each_other(release->core, release->app, consider_front, &s);
    }
}

void jdg_guard_release(struct jdg_guard *g)
{
    mu_map_foreach (e, &g->fronts) {
        mu_app_unref(((struct front *)e->value)->app);
        free(e->value);
    }
    mu_map_release(&g->fronts);
    *g = (struct jdg_guard){0};
}

void jdg_guard_add_old(struct jdg_guard *g, const struct jdg_counts *c, uint64_t now_ms)
{
    jdg_baseline_add(&g->own.baseline, c, now_ms);
}

void jdg_guard_add_new(struct jdg_guard *g,
                       uint64_t requests,
                       uint64_t errors,
                       uint64_t now_ms)
{
    g->has_own_requests = true;
    jdg_streak_add(&g->own.streak, requests, errors, now_ms);
}

static void note_readiness(struct jdg_guard *g, uint64_t now_ms)
{
    const struct jdg_release *r = &g->release;
    const struct jdg_ready ready = jdg_project_find_ready(r->core, r->app);
    bool has_new = ready.new_task[0] != '\0';
    if (!has_new || g->ready_ms == 0) {
        g->ready_ms = has_new ? now_ms : 0;
    }
    memcpy(g->ready_task, ready.new_task, sizeof(g->ready_task));
    /* An old instance that stops first still looks ready while it shuts down. */
    g->do_old_serve = ready.has_old && !has_new && !r->replaces_unfinished &&
                      r->app->upgrade.min_health_ppm == ALL_PPM;
}

bool jdg_guard_add_other(struct jdg_guard *g,
                         const char *app_id,
                         const struct jdg_counts *c,
                         uint64_t errors,
                         uint64_t now_ms)
{
    struct front *f = mu_map_get(&g->fronts, app_id);
    if (f == NULL) {
        return false;
    }
    note_readiness(g, now_ms);
    if (g->do_old_serve) {
        jdg_baseline_add(&f->facts.baseline, c, now_ms);
        return false;
    }
    if (g->ready_ms != 0 && now_ms >= g->ready_ms + REPORT_LAG_MS) {
        jdg_streak_add(&f->facts.streak, c->requests, errors, now_ms);
    }
    return true;
}

/* `front` is NULL for the service's own requests. */
static void judge_requests(const struct jdg_guard *g,
                           const struct mu_app *front,
                           struct jdg_outage_facts *f,
                           struct jdg_finding *worst)
{
    const struct jdg_release *r = &g->release;
    struct jdg_survey own = {0}, of_front = {0};
    /* The survey is the expensive part, and a good release never gets here. */
    if (!f->streak.is_open || worst->outage == JDG_OUTAGE_PROVED) {
        return;
    }
    jdg_project_survey(r->core, r->app, r->deployment_id, r->deployment_ms, &own);
    if (front != NULL) {
        jdg_project_survey(r->core, front, r->deployment_id, r->deployment_ms, &of_front);
    }
    f->needs = own.needs > of_front.needs ? own.needs : of_front.needs;
    if (f->needs != JDG_NEEDS_UP) {
        jdg_streak_excuse(&f->streak);
    }
    enum jdg_outage outage = jdg_outage_judge(f);
    worst->outage = outage > worst->outage ? outage : worst->outage;
    if (outage != JDG_OUTAGE_PROVED) {
        return;
    }
    const struct jdg_counts *old = &f->baseline.counts;
    worst->evidence = (struct mu_evidence){.verdict = MU_VERDICT_WORSE,
                                           .new_requests = f->streak.requests,
                                           .new_bad = f->streak.errors,
                                           .old_requests = old->requests,
                                           .old_bad = old->faults[JDG_BAD]};
    worst->reason = plug_outage_text(&worst->evidence, front != NULL ? front->id : NULL,
                                     own.changed[0] != '\0' ? own.changed : NULL);
    worst->task_id = front != NULL ? g->ready_task : NULL;
}

struct jdg_finding jdg_guard_judge(struct jdg_guard *g, uint64_t now_ms)
{
    struct jdg_finding worst = {0};
    if (!g->is_on) {
        return worst;
    }
    judge_requests(g, NULL, &g->own, &worst);
    /* A service that answers its own requests well is not at fault for a front. */
    if (g->has_own_requests || g->fronts.count == 0) {
        return worst;
    }
    if (g->ready_ms == 0) {
        note_readiness(g, now_ms);
    }
    mu_map_foreach (e, &g->fronts) {
        struct front *f = e->value;
        judge_requests(g, f->app, &f->facts, &worst);
    }
    return worst;
}

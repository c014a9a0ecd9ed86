/* See last_resort.h. */
#include "last_resort.h"

#include "apps/task_key.h"

/* Clients wait for a successor for 10 seconds. */
enum { RESORT_DELAY_MS = 9000 };

/* The fitness does not tell an instance that is not ready from an unhealthy one. */
static bool has_last_resort(const struct svl_app *a)
{
    bool has =
        a != NULL && a->def != NULL && a->def->when_unhealthy != MU_UNHEALTHY_AS_MARATHON;
    for (size_t i = 0; has && i < a->def->checks.count; i++) {
        has = a->def->checks.v[i].purpose != MU_CHECK_READINESS;
    }
    return has;
}

bool svl_resort_count(struct svl_catalog *c, struct svl_task *t, bool is_gone)
{
    struct svl_app *a = t->app;
    bool is_healthy = !is_gone && t->is_own && t->fitness == MU_FIT && !t->awaits_ports &&
                      !t->agent->seems_dead;
    (void)mu_map_remove(&c->delayed, t->id);
    if (a == NULL || is_healthy == t->resort.is_healthy) {
        return false;
    }
    t->resort.is_healthy = is_healthy;
    t->resort.was_healthy = true;
    a->healthy_count = is_healthy ? a->healthy_count + 1 : a->healthy_count - 1;
    if (!has_last_resort(a)) {
        return false;
    }
    if (a->healthy_count == 0) {
        a->successor_due_ms = c->host->now_ms(c->host) + RESORT_DELAY_MS;
    }
    return a->healthy_count == (is_healthy ? 1 : 0);
}

static void note_running(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_app_task_row *)row)->state == MU_TASK_RUNNING;
}

static void meet_task(const struct svl_catalog *c, struct svl_task *t, uint64_t now_ms)
{
    struct plug_task_key key;
    /* Without an address of its own, an unhealthy task looks like one that starts. */
    if (!t->has_run) {
        (void)c->core->query(c->core, MU_Q_APP_TASKS, plug_task_key(t->task_id, &key),
                             note_running, &t->has_run);
    }
    t->resort.is_met = true;
    t->resort.doubted_until_ms =
        t->has_run && t->fitness != MU_FIT ? now_ms + RESORT_DELAY_MS : 0;
}

uint32_t svl_resort_state(struct svl_catalog *c, struct svl_task *t, uint32_t usual)
{
    t->resort.is_used = false;
    if (!has_last_resort(t->app) || !t->is_own) {
        return usual;
    }
    uint64_t now_ms = c->host->now_ms(c->host);
    if (!t->resort.is_met) {
        meet_task(c, t, now_ms);
    }
    if (t->fitness == MU_FIT || t->fitness == MU_DOOMED || !t->has_run ||
        !t->agent->is_listed || t->app->healthy_count > 0) {
        return usual;
    }
    bool is_doubted = now_ms < t->resort.doubted_until_ms;
    bool is_early = !t->resort.was_healthy && now_ms < t->app->successor_due_ms;
    if (is_doubted || is_early) {
        (void)mu_map_put(&c->delayed, t->id, t);
    }
    if (is_early) {
        return usual;
    }
    t->was_fit = true; /* its kill must wait for its connections */
    t->resort.is_used = !is_doubted;
    return is_doubted ? SVC_UNKNOWN : SVC_UP;
}

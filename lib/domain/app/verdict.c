/* See verdict.h. */
#include "domain/app/verdict.h"

#include "apps/check_left_out.h"

static void add_health_check(const struct mu_check *c,
                             const struct mu_check_result *r,
                             size_t index,
                             struct verdict *v)
{
    /* Marathon's rule: one failed check makes the task unhealthy, whatever the results of
     * the other checks are. The task is healthy only if every check has succeeded. */
    if (r->is_known && !r->is_good) {
        v->health = HEALTH_BAD;
    } else if (!r->is_known && v->health != HEALTH_BAD) {
        v->health = HEALTH_UNKNOWN;
    }
    v->is_checked = true;
    v->was_good = v->was_good && r->first_success_ms != 0;
    /* Marathon's rule: a task is replaced at the first failure beyond the maximum. A
     * maximum of 0 means that it is never replaced. */
    if (!v->is_failing && c->max_failures != 0 && r->failures > c->max_failures) {
        v->is_failing = true;
        v->failed = (uint16_t)index; /* an app has far fewer checks */
    }
}

struct verdict verdict_of(const struct mu_checks *checks,
                          const struct mu_check_results *results)
{
    struct verdict v = {.health = HEALTH_GOOD, .was_good = true, .is_ready = true};
    for (size_t i = 0; i < checks->count && i < results->count; i++) {
        const struct mu_check_result *r = &results->v[i];
        if (checks->v[i].purpose == MU_CHECK_HEALTH && !plug_check_is_left_out(r)) {
            add_health_check(&checks->v[i], r, i, &v);
        } else if (checks->v[i].purpose == MU_CHECK_READINESS) {
            v.is_ready = v.is_ready && r->is_good;
        }
    }
    /* Without health checks, the health of the task is unknown. */
    if (!v.is_checked) {
        v.health = HEALTH_UNKNOWN;
        v.was_good = false;
    }
    return v;
}

enum mu_fitness verdict_fitness(const struct mu_checks *checks,
                                const struct mu_check_results *results,
                                const bool *said_healthy)
{
    /* The results may be missing, or belong to other checks that the task has got since.
     */
    bool has_results = results->count == checks->count;
    bool needs_health = false, is_ready_known = true;
    for (size_t i = 0; i < checks->count; i++) {
        needs_health = needs_health || checks->v[i].purpose == MU_CHECK_HEALTH;
        if (checks->v[i].purpose == MU_CHECK_READINESS) {
            is_ready_known = is_ready_known && has_results && results->v[i].is_known;
        }
    }
    static const struct mu_check_results none;
    struct verdict v = verdict_of(checks, has_results ? results : &none);
    if (v.health == HEALTH_UNKNOWN && said_healthy != NULL) {
        v.health = *said_healthy ? HEALTH_GOOD : HEALTH_BAD;
    }
    if (v.health == HEALTH_BAD || (is_ready_known && !v.is_ready)) {
        return MU_UNFIT;
    }
    bool is_known = is_ready_known && (!needs_health || v.health == HEALTH_GOOD);
    return is_known ? MU_FIT : MU_FITNESS_UNKNOWN;
}

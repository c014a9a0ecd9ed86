/* See docker_health.h. */
#include "machine/health/docker_health.h"

#include "apps/compose_service.h"
#include "machine/apps/apps.h"
#include "machine/tasks/tasks.h"

enum health docker_health_of(const struct sched_task *t)
{
    if (t->verdict.health != HEALTH_BAD || t->verdict.is_failing) {
        return (enum health)t->verdict.health;
    }
    /* A check without a limit would be retried forever, so its first failure counts. */
    for (size_t i = 0; i < t->def->checks.count; i++) {
        const struct mu_check *c = &t->def->checks.v[i];
        if (c->purpose == MU_CHECK_HEALTH && c->max_failures == 0) {
            return HEALTH_BAD;
        }
    }
    return t->verdict.was_good ? HEALTH_GOOD : HEALTH_UNKNOWN;
}

enum health docker_health_shown(const struct sched_task *t)
{
    const struct mu_app *def = t->app->def != NULL ? t->app->def : t->def;
    if (def->when_unhealthy != MU_UNHEALTHY_AS_MARATHON && plug_is_compose_service(def)) {
        return docker_health_of(t);
    }
    return (enum health)t->verdict.health;
}

uint64_t docker_health_start_ms(const struct mu_checks *checks)
{
    uint64_t longest_ms = 0;
    for (size_t i = 0; i < checks->count; i++) {
        const struct mu_check *c = &checks->v[i];
        uint64_t ms;
        if (c->purpose != MU_CHECK_HEALTH) {
            continue;
        }
        if (__builtin_mul_overflow(later_ms(c->interval_ms, c->timeout_ms),
                                   (uint64_t)c->max_failures + 1, &ms)) {
            return MU_NEVER_MS;
        }
        ms = later_ms(ms, later_ms(c->delay_ms, c->grace_ms));
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

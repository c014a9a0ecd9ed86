/* See replacement_counts.h. */
#include "machine/health/replacement_counts.h"

#include "base/list.h"
#include "domain/app/verdict.h"
#include "machine/apps/apps.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"

static void set_failing(struct sched_task *t, bool is_failing)
{
    struct replacements *r = &t->app->replacements;
    /* Unsigned numbers wrap around, so this also subtracts. */
    r->failing += (uint32_t)is_failing - (uint32_t)t->is_failing;
    t->is_failing = is_failing;
    if (!is_failing) {
        mu_list_remove(&t->news);
    }
}

void replacement_counts_set(struct sched_task *t, bool is_replacement)
{
    struct replacements *r = &t->app->replacements;
    r->under_way += (uint32_t)is_replacement - (uint32_t)t->is_replacement;
    t->is_replacement = is_replacement;
}

void replacement_counts_add(struct sched_task *t)
{
    struct replacements *r = &t->app->replacements;
    if (r->owed > 0) {
        r->owed--;
        replacement_counts_set(t, true);
    }
}

/* t has ended or is lost. If t counts in `under_way`, it is part of a replacement that is
 * not complete yet. The next instance that is launched becomes the replacement. */
static void pass_on(struct sched_task *t)
{
    if (t->is_replacement) {
        replacement_counts_set(t, false);
        t->app->replacements.owed++;
    }
}

static bool may_be_replaced(const struct sched_task *t)
{
    uint32_t rule = (t->app->def != NULL ? t->app->def : t->def)->when_unhealthy;
    return rule == MU_UNHEALTHY_AS_MARATHON ||
           (rule == MU_UNHEALTHY_REPLACE && t->verdict.was_good);
}

void replacement_counts_update(struct sched_task *t)
{
    bool runs = t->counted_class == CLASS_SICK || t->counted_class == CLASS_SETTLING;
    bool is_failing = runs && t->verdict.is_failing;
    set_failing(t, is_failing && may_be_replaced(t));
    /* A replacement stops counting in `under_way` when the new instance is healthy. It
     * also stops counting when the new instance fails its checks, so that another
     * unhealthy instance can be replaced. */
    if (t->counted_class == CLASS_UP || is_failing ||
        (runs && t->verdict.health == HEALTH_GOOD)) {
        replacement_counts_set(t, false);
    } else if (t->counted_class == CLASS_INACTIVE) {
        pass_on(t);
    }
}

void replacement_counts_end(struct sched_task *t)
{
    set_failing(t, false);
    pass_on(t);
}

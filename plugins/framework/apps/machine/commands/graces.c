/* See graces.h. */
#include "machine/commands/graces.h"

#include "base/parse.h"
#include "machine/deployments/changes.h"
#include "machine/tasks/kills.h"

static struct scheduler_grace parse_grace(const char *text)
{
    struct scheduler_grace grace = {0};
    grace.is_given = mu_parse_u64(text, &grace.ms, NULL) == 0 && grace.ms <= INT64_MAX;
    return grace;
}

void graces_propose(struct proposal *p)
{
    struct deployment *d = p->deployment;
    const struct mu_pairs *given = &p->command->kill_graces;
    for (size_t i = 0; i < given->count; i++) {
        size_t k = changes_find(d->changes, d->change_count, given->v[i].key);
        if (k < d->change_count) {
            d->changes[k].grace = parse_grace(given->v[i].value);
        }
    }
}

void graces_apply(struct scheduler *s, const struct proposal *p)
{
    const struct mu_pairs *given = &p->command->kill_graces;
    for (size_t i = 0; i < given->count; i++) {
        struct sched_app *a = app_get(s, given->v[i].key);
        if (a != NULL && a->deployment != NULL) {
            a->deployment->changes[a->change].grace = parse_grace(given->v[i].value);
            kills_repeat(s, a);
        }
    }
}

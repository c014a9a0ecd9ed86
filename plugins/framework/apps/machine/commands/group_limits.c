/* See group_limits.h. */
#include "machine/commands/group_limits.h"

#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/homes.h"
#include "machine/hosts/slots.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

/* The length of the id of the app's top-level group, or 0 for an app in the root. */
static size_t top_group_length(const char *app_id)
{
    size_t len = 1 + strcspn(app_id + 1, "/");
    return app_id[len] == '/' ? len : 0;
}

static bool share_top_group(const char *a, const char *b)
{
    size_t len = top_group_length(a);
    return len == top_group_length(b) && strncmp(a, b, len) == 0;
}

static void raise_to(struct group_amounts *most, const struct mu_app *def, uint64_t count)
{
    struct group_amounts these = {0};
    group_quota_add(&these, def, count);
    for (size_t i = 0; i < GROUP_QUOTA_KINDS; i++) {
        if (these.milli[i] > most->milli[i]) {
            most->milli[i] = these.milli[i];
        }
    }
}

/* A smaller version frees nothing while the old tasks run, or a rollback may restore
 * them. Each configuration counts alone, so that the overlap of an update is free. */
static void raise_to_running(const struct scheduler *s,
                             const struct sched_app *a,
                             struct group_amounts *most)
{
    struct tally {
        int64_t config_ms;
        uint64_t tasks;
    };
    MU_VEC(struct tally) tallies = {0};
    mu_omap_foreach (e, &a->tasks) {
        const struct mu_app *def = ((const struct sched_task *)e->value)->def;
        if (def == NULL) {
            continue;
        }
        size_t i = 0;
        while (i < tallies.count && tallies.v[i].config_ms != def->last_config_ms) {
            i++;
        }
        if (i == tallies.count) {
            MU_VEC_PUSH(&tallies, (struct tally){.config_ms = def->last_config_ms});
        }
        raise_to(most, def, ++tallies.v[i].tasks);
    }
    MU_VEC_RELEASE(&tallies);
    const struct deployment *d = a->deployment;
    if (d != NULL) {
        size_t i = changes_find(d->changes, d->change_count, a->id);
        if (i < d->change_count && d->changes[i].from != NULL) {
            raise_to(most, d->changes[i].from, slots_count(s, d->changes[i].from));
        }
    }
}

static void
count_app(const struct scheduler *s, const struct mu_app *def, struct group_amounts *sum)
{
    struct group_amounts most = {0};
    raise_to(&most, def, slots_count(s, def));
    /* An instance with volumes keeps its reservation while it is stopped. */
    uint64_t homes = 0;
    for (const struct sched_home *h = homes_first(s, def->id); h != NULL;
         h = homes_next(s, h)) {
        homes += h->state != HOME_GIVEN_UP;
    }
    raise_to(&most, def, homes);
    const struct sched_app *a = app_get(s, def->id);
    if (a != NULL) {
        raise_to_running(s, a, &most);
    }
    group_quota_add_amounts(sum, &most);
}

/* The reservations of the group's apps, except those in `changes`. */
static struct group_amounts count_unchanged(const struct scheduler *s,
                                            const struct scheduler_change *changes,
                                            size_t count,
                                            const char *group)
{
    struct group_amounts sum = {0};
    mu_auto_free char *prefix = mu_xasprintf("%s/", group);
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->tree, prefix);
         e != NULL && share_top_group(e->key, prefix); e = e->next) {
        if (changes_find(changes, count, e->key) == count) {
            count_app(s, e->value, &sum);
        }
    }
    return sum;
}

struct group_amounts group_limits_reserved(const struct scheduler *s, const char *group)
{
    return count_unchanged(s, NULL, 0, group);
}

/* Check the quota of the group to which these changes belong. */
static int check_group_quota(const struct scheduler *s,
                             const struct scheduler_change *changes,
                             size_t count,
                             struct outcome *o)
{
    mu_auto_free char *group =
        mu_xstrndup(changes[0].app_id, top_group_length(changes[0].app_id));
    const struct sched_mark *mark = mu_omap_get(&s->groups, group);
    if (mark == NULL || !group_quota_is_set(&mark->quota)) {
        return 0;
    }
    struct group_amounts before = group_limits_reserved(s, group);
    struct group_amounts after = count_unchanged(s, changes, count, group);
    for (size_t i = 0; i < count; i++) {
        if (changes[i].to != NULL) {
            count_app(s, changes[i].to, &after);
        }
    }
    mu_auto_free char *excess = group_quota_excess(group, &mark->quota, &before, &after);
    if (excess == NULL) {
        return 0;
    }
    o->path = "/";
    return mu_fail(
        &o->err, MU_E_INVALID,
        "The group %s. Reserve less, or ask an administrator to run 'muster quota set'.",
        excess);
}

int group_limits_check_quotas(const struct scheduler *s,
                              const struct proposal *p,
                              struct outcome *o)
{
    /* Refusing an automatic rollback would leave a broken version running. */
    if (p->command->is_automatic) {
        return 0;
    }
    const struct deployment *d = p->deployment;
    int rc = 0;
    for (size_t first = 0, end = 0; rc == 0 && first < d->change_count; first = end) {
        while (end < d->change_count &&
               share_top_group(d->changes[first].app_id, d->changes[end].app_id)) {
            end++;
        }
        rc = check_group_quota(s, &d->changes[first], end - first, o);
    }
    return rc;
}

/* A deployment counts for the group of its first app. */
static bool counts_with(const struct deployment *a, const struct deployment *b)
{
    return a->state == DEPLOYMENT_RUNNING && a->change_count > 0 &&
           share_top_group(a->changes[0].app_id, b->changes[0].app_id);
}

int group_limits_check_deployments(const struct scheduler *s,
                                   const struct proposal *p,
                                   struct outcome *o)
{
    uint32_t limit = s->cfg.max_running_deployments, running = 0;
    if (p->deployment->plan.step_count == 0 || s->running_deployments < limit) {
        return 0;
    }
    mu_list_each (struct deployment, d, &s->deployments, link) {
        running += counts_with(d, p->deployment);
    }
    /* A deployment that replaces another one does not add to the total. */
    if (running < limit + p->cancelled.count) {
        return 0;
    }
    o->limit = MU_LIMIT_DEPLOYMENTS;
    return mu_fail(&o->err, MU_E_LIMIT,
                   "Max number (%u) of running deployments is achieved. Wait for "
                   "existing deployments to complete or cancel one using "
                   "force=true parameter.",
                   limit);
}

/* See deployments.h. */
#include "machine/deployments/deployments.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/planner.h"
#include "machine/machine.h"
#include "machine/releases/failure.h"
#include "machine/store/records.h"

struct deployment *deployment_create(void)
{
    struct deployment *d = MU_NEW(struct deployment);
    mu_list_init(&d->link);
    mu_list_init(&d->dirty);
    return d;
}

struct deployment *deployment_get(const struct scheduler *s, const char *id)
{
    /* max_running_deployments limits each top-level group's part of this list. */
    mu_list_each (struct deployment, d, &s->deployments, link) {
        if (strcmp(d->id.s, id) == 0) {
            return d;
        }
    }
    return NULL;
}

void deployment_free(struct deployment *d)
{
    if (d == NULL) {
        return;
    }
    mu_list_remove(&d->link);
    mu_list_remove(&d->dirty);
    planner_plan_release(&d->plan);
    changes_release(d->changes, d->change_count);
    for (size_t i = 0; d->states != NULL && i < d->change_count; i++) {
        MU_VEC_RELEASE(&d->states[i].dependents);
    }
    free(d->states);
    free(d->author);
    release_failure_destroy(d->release.failure);
    mu_strings_release(&d->victims);
    free(d);
}

static int by_id(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void deployment_sort_victims(struct deployment *d)
{
    if (d->victims.count > 1) {
        qsort(d->victims.v, d->victims.count, sizeof(char *), by_id);
    }
}

bool deployment_is_victim(const struct mu_strings *victims, const char *task_id)
{
    return victims->count > 0 &&
           bsearch(&task_id, victims->v, victims->count, sizeof(char *), by_id) != NULL;
}

void deployment_mark_dirty(struct scheduler *s, struct deployment *d)
{
    if (!mu_list_linked(&d->dirty)) {
        mu_list_append(&s->dirty_deployments, &d->dirty);
    }
}

void deployment_mark_apps_dirty(struct scheduler *s, const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        app_mark_dirty(s, app_get(s, d->changes[i].app_id));
    }
}

void deployment_record_end(const struct scheduler *s,
                           struct record_list *l,
                           const struct deployment *d)
{
    /* The registry keeps the last versions of deleted apps until their deployment is
     * over. */
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        /* The registry has kept a version only if the deployment deletes the app. */
        bool kept = c->to == NULL && c->from != NULL;
        if (kept && (a == NULL || app_version(a, c->from->version_ms) == NULL)) {
            record_version(l, c->from, true);
        }
    }
    record_deployment_removal(l, &d->id);
}

/* See proposal_records.h. */
#include "machine/commands/proposal_records.h"

#include "machine/apps/apps.h"
#include "machine/commands/marks.h"
#include "machine/commands/proposal.h"
#include "machine/commands/restore_volumes.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"

/* Add the records of one changed app. The last version of a deleted app is kept until the
 * deployment is over, because a user may undo the deployment. */
static void record_change(const struct scheduler *s,
                          const struct deployment *d,
                          const struct scheduler_change *c,
                          struct record_list *out)
{
    if (c->to != NULL) {
        record_app(out, c->to, false);
        record_version(out, c->to, false);
        return;
    }
    const struct sched_app *a = app_get(s, c->app_id);
    if (a == NULL || a->def == NULL) {
        return;
    }
    record_app(out, a->def, true);
    /* Without steps, the deployment is over at once and cannot be undone. */
    bool keeps = d->plan.step_count > 0 && c->from != NULL;
    for (size_t i = 0; i < a->versions.count; i++) {
        if (!keeps || a->versions.v[i]->version_ms != c->from->version_ms) {
            record_version(out, a->versions.v[i], true);
        }
    }
    if (a->failure != NULL) {
        record_failure_removal(out, a->id);
    }
}

/* When a deployment ends, the homes (persistent volumes) of the apps that it deleted are
 * given up. Store that those homes are given up, and do so in the same commit in which
 * record_ended() removes the deployment. Otherwise the next leader would keep the volumes
 * for ever, or give them to a new app with the same id. */
static void record_given_up(const struct scheduler *s, struct record_list *out)
{
    if (s->homes.given_up == 0) {
        return;
    }
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        if (h->state == HOME_GIVEN_UP && !h->may_clear) {
            record_home(out, h);
        }
    }
}

/* Remove the records of finished deployments together with this change. The separate
 * commits that remove these records may not be durable yet. If the next leader found such
 * a record, it would run that deployment again and undo this change. */
static void record_ended(const struct scheduler *s, struct record_list *out)
{
    mu_list_foreach (n, &s->deployments) {
        const struct deployment *d = mu_list_entry(n, struct deployment, link);
        if (d->state == DEPLOYMENT_ENDING) {
            deployment_record_end(s, out, d);
        }
    }
}

void proposal_record(const struct scheduler *s,
                     const struct proposal *p,
                     struct record_list *out)
{
    const struct deployment *d = p->deployment;
    /* Write the records in the order of the decisions: first the homes that were given
     * up, then the new apps. */
    if (d != NULL && d->change_count > 0) {
        record_given_up(s, out);
    }
    for (size_t i = 0; d != NULL && i < d->change_count; i++) {
        record_change(s, d, &d->changes[i], out);
    }
    for (size_t i = 0; i < p->pruned.count; i++) {
        record_version(out, p->pruned.v[i], true);
    }
    for (size_t i = 0; i < p->older.count; i++) {
        record_version(out, p->older.v[i], false);
    }
    if (d != NULL && d->change_count > 0) {
        record_ended(s, out);
    }
    for (size_t i = 0; i < p->cancelled.count; i++) {
        deployment_record_end(s, out, deployment_get(s, p->cancelled.v[i].s));
    }
    if (d != NULL && d->plan.step_count > 0) {
        record_deployment(out, d);
    }
    for (size_t i = 0; i < p->kills.count; i++) {
        record_task(out, task_get(s, p->kills.v[i].s));
        /* Set the flag only in the record. The task in memory changes after the registry
         * has stored the record. */
        out->v[out->count - 1].task->killing = true;
    }
    for (size_t i = 0; i < p->given_up.count; i++) {
        const struct sched_home *h = home_get(s, p->given_up.v[i]);
        record_home(out, h);
        if (h->state != HOME_GIVEN_UP) {
            out->v[out->count - 1].home->is_given_up = true;
            out->v[out->count - 1].home->keeps_data =
                p->wipes ? h->restore.count > 0 : home_is_worth_keeping(h);
        }
    }
    if (p->restored.home != NULL) {
        restore_record(s, p, out);
    }
    marks_record(p, out);
}

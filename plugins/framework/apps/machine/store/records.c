/* See records.h. */
#include "machine/store/records.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/homes.h"
#include "machine/releases/failure.h"
#include "machine/scheduler.h"
#include "machine/states.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"

static struct scheduler_record *add(struct record_list *l, uint32_t kind, bool remove)
{
    MU_VEC_PUSH_ZERO(l);
    struct scheduler_record *r = &l->v[l->count - 1];
    r->kind = kind;
    r->remove = remove;
    return r;
}

void record_app(struct record_list *l, const struct mu_app *app, bool remove)
{
    /* Definitions never change, so the record holds a reference instead of a copy. */
    add(l, SCHED_REC_APP, remove)->app = mu_app_ref(app);
}

void record_version(struct record_list *l, const struct mu_app *app, bool remove)
{
    add(l, SCHED_REC_VERSION, remove)->app = mu_app_ref(app);
}

static void record_listeners(const struct sched_task *t,
                             struct scheduler_task_record *out)
{
    const struct task_listeners *l = &task_rare(t)->listeners;
    out->awaits_ports = l->state != LISTENERS_READY;
    out->serves_early = out->awaits_ports && l->serves_early;
    port_set_add_all(&out->known_ports, &t->app->listeners.known);
}

void record_task(struct record_list *l, const struct sched_task *t)
{
    struct scheduler_task_record *r = MU_NEW(struct scheduler_task_record);
    r->id = task_id_of(t);
    r->app_id = mu_xstrdup(t->app->id);
    r->version_ms = t->version_ms;
    r->staged_ms = t->staged_ms;
    r->started_ms = t->started_ms;
    r->partner = mu_xstrdup(task_rare(t)->partner);
    r->agent_id = t->agent->id;
    r->host = mu_xstrdup(t->host->name);
    /* r is zeroed, so the copy ends with a '\0'. */
    const char *ip = task_ip(t);
    if (ip != NULL) {
        memcpy(r->ip, ip, strnlen(ip, sizeof(r->ip) - 1));
    }
    r->state = t->state;
    /* KILL_DECIDED counts too, because this record is what makes the decision durable. */
    r->killing = t->kill != KILL_NONE;
    r->grace = task_rare(t)->grace;
    r->port_count = t->port_count;
    if (t->port_count > 0) {
        r->ports = mu_xmemdup(task_ports(t), t->port_count * sizeof(*r->ports));
    }
    mu_pairs_copy(&r->attributes, &t->host->attributes);
    mu_check_results_copy(&r->results, &t->results);
    record_listeners(t, r);
    containers_copy(&r->containers, &t->containers);
    if (t->home != NULL) {
        r->home_id = t->home->id;
    }
    add(l, SCHED_REC_TASK, false)->task = r;
}

void record_task_removal(struct record_list *l, const struct mu_task_id *id)
{
    /* The task itself may be freed already. */
    struct scheduler_task_record *r = MU_NEW(struct scheduler_task_record);
    /* The id is all that the record's key needs. */
    r->id = *id;
    add(l, SCHED_REC_TASK, true)->task = r;
}

static struct scheduler_deployment_record *
add_deployment(struct record_list *l, const struct deployment *d, bool has_only_deletions)
{
    struct scheduler_deployment_record *r = MU_NEW(struct scheduler_deployment_record);
    r->id = d->id;
    r->version_ms = d->version_ms;
    r->undoes = d->release.undoes;
    r->author = mu_xstrdup(d->author);
    r->changes = mu_xcalloc(d->change_count, sizeof(*r->changes));
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if (has_only_deletions && c->to != NULL) {
            continue;
        }
        /* Store only the versions, because the definitions have their own records. With
         * the definitions, a deployment that changes thousands of apps would not fit into
         * one value of the registry. */
        r->changes[r->change_count++] = (struct scheduler_change){
            .from_ms = c->from != NULL ? c->from->version_ms : 0,
            .to_ms = c->to != NULL ? c->to->version_ms : 0,
            .app_id = mu_xstrdup(c->app_id),
            .restart = c->restart,
            .grace = c->grace,
            .is_release = c->is_release,
            .is_promoted = c->is_promoted,
            .is_paused = c->is_paused,
            .former = c->former,
            .back_ms = c->back != NULL ? c->back->version_ms : 0,
        };
        changes_copy_before(&r->changes[r->change_count - 1].before, &c->before);
        changes_copy_baseline(&r->changes[r->change_count - 1].baseline, &c->baseline);
    }
    add(l, SCHED_REC_DEPLOYMENT, false)->deployment = r;
    return r;
}

void record_deployment(struct record_list *l, const struct deployment *d)
{
    mu_strings_copy(&add_deployment(l, d, false)->victims, &d->victims);
}

void record_trimmed_deployment(struct record_list *l, const struct deployment *d)
{
    (void)add_deployment(l, d, true);
}

void record_deployment_removal(struct record_list *l, const struct mu_uuid *id)
{
    /* The deployment may be freed already, and the key only needs its id. */
    struct scheduler_deployment_record *r = MU_NEW(struct scheduler_deployment_record);
    r->id = *id;
    add(l, SCHED_REC_DEPLOYMENT, true)->deployment = r;
}

struct scheduler_failure_record *failure_copy(const struct scheduler_failure_record *f)
{
    struct scheduler_failure_record *copy = MU_NEW(struct scheduler_failure_record);
    *copy = *f;
    copy->app_id = mu_xstrdup(f->app_id);
    copy->task_id = mu_xstrdup(f->task_id);
    copy->host = mu_xstrdup(f->host);
    copy->message = mu_xstrdup(f->message);
    return copy;
}

void record_failure(struct record_list *l, const struct scheduler_failure_record *f)
{
    add(l, SCHED_REC_FAILURE, false)->failure = failure_copy(f);
}

void record_failure_removal(struct record_list *l, const char *app_id)
{
    /* The key of this record only needs the app's id. */
    struct scheduler_failure_record *r = MU_NEW(struct scheduler_failure_record);
    r->app_id = mu_xstrdup(app_id);
    add(l, SCHED_REC_FAILURE, true)->failure = r;
}

void record_delay(struct record_list *l, const struct sched_app *a)
{
    struct scheduler_delay_record *r = MU_NEW(struct scheduler_delay_record);
    r->app_id = mu_xstrdup(a->id);
    r->config_ms = a->def->last_config_ms;
    /* Store the wall time, because the next leader has a different monotonic clock. */
    r->failed_ms = a->launch.failed_wall_ms;
    r->delay_ms = a->launch.backoff.delay_ms;
    add(l, SCHED_REC_DELAY, false)->delay = r;
}

void record_delay_removal(struct record_list *l, const char *app_id)
{
    struct scheduler_delay_record *r = MU_NEW(struct scheduler_delay_record);
    r->app_id = mu_xstrdup(app_id);
    add(l, SCHED_REC_DELAY, true)->delay = r;
}

void record_home(struct record_list *l, const struct sched_home *h)
{
    struct scheduler_home_record *r = MU_NEW(struct scheduler_home_record);
    r->id = h->id;
    r->app_id = mu_xstrdup(h->app_id);
    r->agent_id = h->agent_id;
    r->host = mu_xstrdup(h->host);
    mu_pairs_copy(&r->attributes, &h->attributes);
    mu_resources_copy(&r->resources, &h->resources);
    r->port_count = h->port_count;
    r->ports = mu_xmemdup(h->ports, h->port_count * sizeof(*h->ports));
    r->has_number = h->number != HOME_NO_NUMBER;
    r->number = r->has_number ? h->number : 0;
    r->has_data = h->has_data;
    r->is_given_up = h->state == HOME_GIVEN_UP;
    r->is_kept = !h->is_wanted;
    r->is_behind = h->is_behind;
    r->keeps_data = h->keeps_data;
    r->is_hidden = h->is_hidden;
    r->is_lost = h->is_lost;
    r->is_switched = h->is_switched;
    mu_strings_copy(&r->added, &h->added);
    mu_strings_copy(&r->doomed, &h->doomed);
    mu_strings_copy(&r->retained, &h->retained);
    mu_pairs_copy(&r->restore, &h->restore);
    mu_pairs_copy(&r->restore_roots, &h->restore_roots);
    add(l, SCHED_REC_HOME, false)->home = r;
}

void record_home_removal(struct record_list *l, const struct mu_uuid *id)
{
    /* The home may be freed already, and the key only needs its id. */
    struct scheduler_home_record *r = MU_NEW(struct scheduler_home_record);
    r->id = *id;
    add(l, SCHED_REC_HOME, true)->home = r;
}

void record_mark(struct record_list *l,
                 enum mark_kind kind,
                 const char *name,
                 int64_t version_ms,
                 bool remove)
{
    struct scheduler_mark_record *r = MU_NEW(struct scheduler_mark_record);
    *r = (struct scheduler_mark_record){
        .kind = kind, .name = mu_xstrdup(name), .version_ms = version_ms};
    add(l, SCHED_REC_MARK, remove)->mark = r;
}

void record_framework(struct record_list *l, const struct mu_framework_id *id)
{
    /* An empty id means that the scheduler has no framework. Then the record is removed,
     * and the next leader subscribes as a new framework. */
    add(l, SCHED_REC_FRAMEWORK, MU_ID_EMPTY(*id))->framework_id = *id;
}

static void task_release(struct scheduler_task_record *t)
{
    free(t->app_id);
    free(t->host);
    free(t->ports);
    MU_VEC_RELEASE(&t->known_ports);
    MU_VEC_RELEASE(&t->answered);
    mu_pairs_release(&t->attributes);
    mu_check_results_release(&t->results);
    containers_release(&t->containers);
    free(t->partner);
    free(t);
}

static void deployment_release(struct scheduler_deployment_record *d)
{
    changes_release(d->changes, d->change_count);
    mu_strings_release(&d->victims);
    free(d->author);
    free(d);
}

void failure_release(struct scheduler_failure_record *f)
{
    if (f == NULL) {
        return;
    }
    free(f->app_id);
    free(f->task_id);
    free(f->host);
    free(f->message);
    free(f);
}

void delay_release(struct scheduler_delay_record *d)
{
    if (d != NULL) {
        free(d->app_id);
        free(d);
    }
}

static void home_release(struct scheduler_home_record *h)
{
    free(h->app_id);
    free(h->host);
    free(h->ports);
    mu_pairs_release(&h->attributes);
    mu_pairs_release(&h->restore);
    mu_pairs_release(&h->restore_roots);
    mu_strings_release(&h->added);
    mu_strings_release(&h->doomed);
    mu_strings_release(&h->retained);
    mu_resources_release(&h->resources);
    free(h);
}

void scheduler_record_release(struct scheduler_record *r)
{
    /* Only the member that belongs to the kind is set. The others are NULL. */
    mu_app_unref(r->app);
    release_failure_destroy(r->note.failure);
    free(r->note.author);
    if (r->deployment != NULL) {
        deployment_release(r->deployment);
    }
    if (r->task != NULL) {
        task_release(r->task);
    }
    failure_release(r->failure);
    delay_release(r->delay);
    if (r->mark != NULL) {
        free(r->mark->name);
        free(r->mark);
    }
    if (r->home != NULL) {
        home_release(r->home);
    }
    if (r->secret != NULL) {
        free(r->secret->name);
        free(r->secret->sealed);
        free(r->secret);
    }
    *r = (struct scheduler_record){0};
}

void record_list_release(struct record_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        scheduler_record_release(&l->v[i]);
    }
    MU_VEC_RELEASE(l);
}

void scheduler_reply_release(struct scheduler_reply *r)
{
    free(r->text);
    free(r->path);
    free(r->without);
    hazards_release(&r->hazards);
    free(r->other_app);
    free(r->agent_id);
    mu_pairs_release(&r->disk_roots);
    mu_strings_release(&r->conflicts);
    for (size_t i = 0; r->replaced != NULL && i < r->app_count; i++) {
        mu_strings_release(&r->replaced[i]);
    }
    free(r->replaced);
    for (size_t i = 0; i < r->app_count; i++) {
        mu_app_unref(r->apps[i]);
    }
    free(r->apps);
}

void scheduler_effects_clear(struct scheduler_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        struct scheduler_effect *e = &fx->v[i];
        free(e->text);
        if (e->msg.type != MU_MSG_NONE) {
            mu_msg_release(&e->msg);
        }
        for (size_t k = 0; k < e->record_count; k++) {
            scheduler_record_release(&e->records[k]);
        }
        free(e->records);
        scheduler_reply_release(&e->reply);
    }
    MU_VEC_CLEAR(fx);
}

void scheduler_effects_release(struct scheduler_effects *fx)
{
    scheduler_effects_clear(fx);
    MU_VEC_RELEASE(fx);
}

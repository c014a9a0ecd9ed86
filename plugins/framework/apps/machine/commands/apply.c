/* See apply.h. */
#include "machine/commands/apply.h"

#include "base/check.h"
#include "machine/apps/apps.h"
#include "machine/apps/definition.h"
#include "machine/commands/digest_command.h"
#include "machine/commands/graces.h"
#include "machine/commands/marks.h"
#include "machine/commands/proposal.h"
#include "machine/commands/release_commands.h"
#include "machine/commands/replies.h"
#include "machine/commands/restore_volumes.h"
#include "machine/commands/version_notes.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/steps.h"
#include "machine/emit.h"
#include "machine/homes/settle.h"
#include "machine/homes/single.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/secrets/setting.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

static struct mu_event *
emit_request(struct scheduler *s, uint32_t type, const struct proposal *p)
{
    struct mu_event *ev = emit_event(s, type);
    ev->client_ip = mu_arena_strdup(&s->arena, p->command->client_ip);
    ev->uri = mu_arena_strdup(&s->arena, p->command->uri);
    return ev;
}

static uint32_t event_type(const struct deployment *d, const struct mu_app *app)
{
    size_t i = changes_find(d->changes, d->change_count, app->id);
    bool is_new = i < d->change_count && d->changes[i].from == NULL;
    return app->pod == NULL ? MU_EV_API_POST
           : is_new         ? MU_EV_POD_CREATED
                            : MU_EV_POD_UPDATED;
}

/* Publish events that report the client's request. As in Marathon, deleting a pod has
 * such an event, but deleting an app does not. */
static void emit_requests(struct scheduler *s, const struct proposal *p)
{
    const struct deployment *d = p->deployment;
    for (size_t i = 0; i < p->results.count; i++) {
        const struct mu_app *app = p->results.v[i];
        struct mu_event *ev = emit_request(s, event_type(d, app), p);
        ev->app = emit_keep_app(s, app);
        ev->app_id = ev->app->id;
        ev->version_ms = ev->app->version_ms;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if (c->to == NULL && c->from != NULL && c->from->pod != NULL) {
            emit_request(s, MU_EV_POD_DELETED, p)->app_id =
                mu_arena_strdup(&s->arena, c->app_id);
        }
    }
}

static void apply_tree(struct scheduler *s, struct proposal *p)
{
    const struct deployment *d = p->deployment;
    MU_PRE(d != NULL); /* propose() creates a deployment for each change of the tree */
    for (size_t i = 0; i < p->pruned.count; i++) {
        struct sched_app *a = app_get(s, p->pruned.v[i]->id);
        if (a != NULL) {
            app_drop_version(a, p->pruned.v[i]->version_ms);
        }
    }
    for (size_t i = 0; i < d->change_count; i++) {
        struct sched_app *a = app_make(s, d->changes[i].app_id);
        app_define(s, a, d->changes[i].to);
        /* A restart replaces the tasks that failed, so reset the app's launch delay. */
        if (d->states[i].kind == MU_ACTION_RESTART) {
            queue_reset(s, a);
        }
    }
    emit_event(s, MU_EV_GROUP_CHANGE_SUCCESS)->version_ms = d->version_ms;
    emit_requests(s, p);
}

static void begin_deployment(struct scheduler *s, struct proposal *p)
{
    struct deployment *d = p->deployment;
    /* A running deployment already does this work. The client gets that deployment's id,
     * so no new deployment begins. */
    if (proposal_is_under_way(p)) {
        return;
    }
    /* A deployment without steps is over at once. Publish its success anyway, because the
     * client has the deployment's id and may wait for this event. */
    if (d->plan.step_count == 0) {
        emit_deployment_event(s, MU_EV_DEPLOYMENT_SUCCESS, d, NULL);
        return;
    }
    emit_log(s, MU_INFO, "deployment begins: deployment=%s apps=%zu steps=%zu", d->id.s,
             d->plan.affected_count, d->plan.step_count);
    deployment_install(s, d);
    p->deployment = NULL;
}

/* Deployment d began with a request to kill tasks with scale=true. Now d is being undone,
 * so its apps return to their earlier number of instances. Some of these tasks may still
 * exist. If a user repeats the request for such a task, the app must lose an instance
 * again. The flag is_scaled would prevent this second scale-down, so clear the flag. */
static void forget_victims(struct scheduler *s, const struct deployment *d)
{
    for (size_t i = 0; i < d->victims.count; i++) {
        struct sched_task *t = task_get(s, d->victims.v[i]);
        if (t != NULL) {
            t->is_scaled = false;
        }
    }
}

static void cancel_deployments(struct scheduler *s, const struct proposal *p)
{
    bool undoes = p->command->type == MU_CMD_DEPLOYMENT_STOP && p->deployment != NULL;
    for (size_t i = 0; i < p->cancelled.count; i++) {
        struct deployment *d = deployment_get(s, p->cancelled.v[i].s);
        if (d != NULL && d->state == DEPLOYMENT_RUNNING) {
            if (undoes) {
                forget_victims(s, d);
            }
            deployment_cancel(s, d,
                              p->command->is_automatic
                                  ? "given up, because a release has failed"
                              : p->deployment != NULL ? "superseded by another deployment"
                                                      : "stopped by a user");
        }
    }
}

/* The client of a large kill waits for its last part. Tasks that end and are replaced
 * would slow the other parts down, so the KILLs wait while parts keep coming. */
static void apply_kills(struct scheduler *s, const struct proposal *p)
{
    enum { NEXT_PART_MS = 1000 };
    if (p->ids_left > 0) {
        s->kills_left = 0;
    }
    for (size_t i = 0; i < p->kills.count; i++) {
        struct sched_task *t = task_get(s, p->kills.v[i].s);
        if (t != NULL) {
            task_kill(s, t, true);
        }
    }
    if (p->ids_left > 0 || p->command->ids_done > 0) {
        timer_set(s, &s->unsent_kills.timer,
                  later_ms(s->now.mono_ms, p->ids_left > 0 ? NEXT_PART_MS : 1));
    }
}

void proposal_apply(struct scheduler *s, struct proposal *p)
{
    size_t first_effect = s->out->count;
    release_apply(s, p);
    cancel_deployments(s, p);
    /* Give up the homes before killing their tasks, because task_must_be_awaited()
     * depends on the state of a task's home. */
    for (size_t i = 0; i < p->given_up.count; i++) {
        struct sched_home *h = home_get(s, p->given_up.v[i]);
        if (h != NULL) {
            (p->wipes ? home_wipe : home_give_up)(s, h);
            app_mark_dirty(s, app_make(s, h->app_id));
        }
    }
    if (p->doomed_home != NULL && home_get(s, p->doomed_home) != NULL) {
        single_doom(s, home_get(s, p->doomed_home), p->doomed_path, p->wipes);
    }
    if (p->restored.home != NULL) {
        restore_apply(s, p);
    }
    apply_kills(s, p);
    if (p->changes_tree) {
        apply_tree(s, p);
    }
    for (size_t i = 0; i < p->older.count; i++) {
        /* No other command runs meanwhile, so the app still exists. */
        app_add_version(app_get(s, p->older.v[i]->id), p->older.v[i]);
    }
    if (p->resolved != NULL) {
        digest_command_apply(s, p->resolved);
    }
    version_notes_apply(s, p);
    marks_apply(s, p);
    secrets_apply(s, p);
    struct sched_app *reset =
        p->command->type == MU_CMD_QUEUE_RESET ? app_get(s, p->command->ids.v[0]) : NULL;
    if (reset != NULL) {
        queue_reset(s, reset);
    }
    /* The answer needs p->deployment, so send it before begin_deployment() removes the
     * deployment from p. */
    if (p->ids_left == 0) {
        reply_done(s, p);
    }
    if (p->changes_tree) {
        begin_deployment(s, p);
        graces_apply(s, p);
    }
    const char *principal = mu_arena_strdup(&s->arena, p->command->principal);
    for (size_t i = first_effect; i < s->out->count; i++) {
        s->out->v[i].event.principal = principal;
    }
}

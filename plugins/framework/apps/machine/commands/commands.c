/* Handles the commands of users, one after the other. The scheduler checks a change and
 * stores it. Only after the registry has stored the change does the scheduler apply it,
 * send events and answer. The next command waits for that answer. So each command sees
 * the result of all earlier ones, and a change that the registry refuses has no
 * effect. */
#include "machine/commands/commands.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/commands/apply.h"
#include "machine/commands/digest_command.h"
#include "machine/commands/evidence_command.h"
#include "machine/commands/marks.h"
#include "machine/commands/probation_commands.h"
#include "machine/commands/proposal.h"
#include "machine/commands/propose.h"
#include "machine/commands/release_commands.h"
#include "machine/commands/replies.h"
#include "machine/commands/restore_volumes.h"
#include "machine/commands/version_notes.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/homes/pauses.h"
#include "machine/homes/rehearsal.h"
#include "machine/homes/rows.h"
#include "machine/homes/sites.h"
#include "machine/machine.h"
#include "machine/orphans/delete.h"
#include "machine/secrets/setting.h"
#include "machine/states.h"
#include "machine/store/commits.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"

/* ---- the records of a proposal ---- */

/* Builds the registry records for a proposal (proposal.h). The registry stores all of
 * them in one commit. */

/* Add the records of one changed app. The last version of a deleted app is kept until the
 * deployment is over, because a user may undo the deployment. */
static void record_change(const struct scheduler *s,
                          const struct deployment *d,
                          const struct scheduler_change *c,
                          struct record_list *out)
{
    if (c->to != NULL) {
        record_app(out, c->to, false);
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
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        if (d->state == DEPLOYMENT_ENDING) {
            deployment_record_end(s, out, d);
        }
    }
}

static void proposal_record(const struct scheduler *s,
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
    if (p->resolved != NULL) {
        record_app(out, p->resolved, false);
    }
    if (d != NULL && d->change_count > 0) {
        record_ended(s, out);
    }
    for (size_t i = 0; i < p->cancelled.count; i++) {
        deployment_record_end(s, out, deployment_get(s, p->cancelled.v[i].s));
    }
    /* A cancelled deletion removes its version, but a task may still need the record. */
    version_notes_record(p, out);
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
    release_record(s, p, out);
    marks_record(p, out);
    secrets_record_proposal(p, out);
}

/* ---- the queue ---- */

#define COMMANDS_MAX 1000u /* maximum length of the queue */

/* ---- creation and release ---- */

/* While tasks are loaded: does the command concern only open apps (store/load.h)? */
static bool is_for_open_apps(const struct scheduler *s,
                             const struct mu_command_request *r)
{
    bool is_allowed = (r->type == MU_CMD_APPS_PUT || r->type == MU_CMD_APP_DELETE ||
                       r->type == MU_CMD_APP_RESTART) &&
                      r->app_count + r->id_count > 0;
    for (size_t i = 0; i < r->app_count && is_allowed; i++) {
        is_allowed = mu_omap_get(&s->loading.open, r->apps[i]->id) != NULL;
    }
    for (size_t i = 0; i < r->id_count && is_allowed; i++) {
        is_allowed = mu_omap_get(&s->loading.open, r->ids[i]) != NULL;
    }
    return is_allowed;
}

void commands_add(struct scheduler *s, uint64_t token, const struct mu_command_request *r)
{
    if (s->state != SCHED_READY && !is_for_open_apps(s, r)) {
        bool stopped = s->state == SCHED_STOPPED;
        reply_error(s, token, stopped ? MU_E_NOT_LEADER : MU_E_UNAVAILABLE,
                    stopped ? "this scheduler is not the leader"
                            : "the scheduler is still loading its apps");
        return;
    }
    if (s->commands.count >= COMMANDS_MAX) {
        reply_error(s, token, MU_E_UNAVAILABLE,
                    "too many changes are queued; try again later");
        return;
    }
    /* The request is only valid during this call, and the command may have to wait. So
     * copy it. */
    struct queued_command *c = MU_NEW(struct queued_command);
    c->token = token;
    c->type = r->type;
    for (size_t i = 0; i < r->app_count; i++) {
        MU_VEC_PUSH(&c->apps, mu_app_ref(r->apps[i]));
    }
    for (size_t i = 0; i < r->id_count; i++) {
        mu_strings_add(&c->ids, r->ids[i]);
    }
    for (size_t i = 0; i < r->group_count; i++) {
        mu_strings_add(&c->groups, r->groups[i]);
    }
    for (size_t i = 0; i < r->gone_group_count; i++) {
        mu_strings_add(&c->gone_groups, r->gone_groups[i]);
    }
    for (size_t i = 0; i < r->enforcing_group_count; i++) {
        mu_strings_add(&c->enforcing_groups, r->enforcing_groups[i]);
    }
    for (size_t i = 0; i < r->lenient_group_count; i++) {
        mu_strings_add(&c->lenient_groups, r->lenient_groups[i]);
    }
    for (size_t i = 0; i < r->again_count; i++) {
        mu_strings_add(&c->again, r->again[i]);
    }
    for (size_t i = 0; i < r->declared_count; i++) {
        mu_map_put(&c->declared, r->declared[i], c);
    }
    if (r->expected != NULL) {
        mu_pairs_copy(&c->expected, r->expected);
    }
    if (r->kill_graces != NULL) {
        mu_pairs_copy(&c->kill_graces, r->kill_graces);
    }
    c->dry_run = r->dry_run;
    c->force = r->force;
    c->keeps_guards = r->keeps_guards;
    c->is_rollback = r->is_rollback;
    c->keeps_images = r->keeps_images;
    c->keeps_dependents = r->type == MU_CMD_APP_RESTART && r->keeps_dependents;
    if (r->deployment_id != NULL) {
        (void)snprintf(c->deployment_id.s, sizeof(c->deployment_id.s), "%s",
                       r->deployment_id);
    }
    c->accepted_hazards = r->accepted_hazards;
    c->scale = r->scale;
    c->wipe = r->wipe;
    c->create_only = r->create_only;
    c->hold_ms = r->hold_ms;
    c->quiet = r->quiet;
    c->client_ip = mu_xstrdup(r->client_ip);
    c->uri = mu_xstrdup(r->uri);
    c->principal = mu_xstrdup(r->principal);
    if (r->evidence != NULL) {
        c->evidence = (struct scheduler_evidence){true, *r->evidence};
    }
    mu_list_append(&s->commands.waiting, &c->link);
    s->commands.count++;
}

void commands_fail_all(struct scheduler *s, int status, const char *text)
{
    /* These commands have left the queue, because the registry is storing their
     * changes. */
    mu_list_foreach (n, &s->store.ops) {
        const struct proposal *p = mu_list_entry(n, struct store_op, link)->proposal;
        if (p != NULL) {
            reply_error(s, p->command->token, status, text);
        }
    }
    struct mu_list *n;
    while ((n = mu_list_pop(&s->commands.waiting)) != NULL) {
        struct queued_command *c = mu_list_entry(n, struct queued_command, link);
        reply_error(s, c->token, status, text);
        queued_command_free(c);
    }
    s->commands.count = 0;
    s->commands.in_flight = false;
}

/* ---- making the change ---- */

/* Set is_being_cancelled on the deployments that p cancels. is_storing is true when the
 * commit of p begins, and false when the commit has failed. */
static void mark_cancelled(struct scheduler *s, const struct proposal *p, bool is_storing)
{
    for (size_t i = 0; i < p->cancelled.count; i++) {
        struct deployment *d = deployment_get(s, p->cancelled.v[i].s);
        if (d != NULL && d->state == DEPLOYMENT_RUNNING) {
            d->is_being_cancelled = is_storing;
            deployment_mark_dirty(s, d);
        }
    }
}

/* A home is the reservation and the volumes that one instance has on one agent. Set
 * is_being_given_up on the homes that p gives up. is_storing is true when the commit of p
 * begins, and false when the registry has answered. */
static void mark_given_up(struct scheduler *s, const struct proposal *p, bool is_storing)
{
    for (size_t i = 0; i < p->given_up.count; i++) {
        struct sched_home *h = home_get(s, p->given_up.v[i]);
        if (h != NULL) {
            h->is_being_given_up = is_storing;
        }
    }
    /* Only the way back (homes/way_back.h) restores a home that exists. */
    const struct scheduler_home_record *r = p->restored.home;
    struct sched_home *former = r != NULL ? home_find(s, r->app_id, &r->id) : NULL;
    if (former != NULL) {
        former->is_being_taken_back = is_storing;
    }
}

/* Count the tasks that the command names and kills. With scale=true, these tasks are the
 * victims of the command's deployment. */
static size_t count_kills(const struct proposal *p)
{
    bool scales = p->command->type == MU_CMD_TASKS_KILL && p->command->scale;
    return scales ? p->deployment->victims.count : p->kills.count;
}

/* The rest of a large kill comes before all other commands of users. */
static void queue_rest(struct scheduler *s, struct proposal *p)
{
    struct queued_command *c = mu_steal(&p->command);
    for (; c->ids_done < c->ids.count - p->ids_left; c->ids_done++) {
        mu_text_set(&c->ids.v[c->ids_done], NULL);
    }
    mu_list_prepend(&s->commands.waiting, &c->link);
    s->commands.count++;
}

void proposal_committed(struct scheduler *s,
                        struct proposal *p,
                        int status,
                        const char *text)
{
    s->commands.in_flight = false;
    mark_given_up(s, p, false);
    if (p->command->type == MU_CMD_ORPHANS_DELETE) {
        orphans_end_deletion(s, &p->command->ids, status >= 0);
    }
    if (status >= 0) {
        proposal_apply(s, p);
        if (p->ids_left > 0) {
            queue_rest(s, p);
        }
    } else {
        mark_cancelled(s, p, false);
        /* The commit failed, so the homes are not given up after all. Ask for offers
         * again, because the scheduler may have declined offers that contain these homes
         * during the commit. */
        s->demand.new_work = s->demand.new_work || p->given_up.count > 0;
        /* Each command but a large kill is one commit, so that it is applied completely
         * or not at all. */
        mu_auto_free char *what =
            p->command->ids_done == 0
                ? mu_xstrdup("the change")
                : mu_xasprintf("the rest of the kill, after %zu of %zu tasks",
                               p->command->ids_done, p->command->ids.count);
        bool has_too_many_kills = status == -E2BIG && count_kills(p) > 1;
        mu_auto_free char *why =
            mu_xasprintf("the registry could not store %s: %s%s", what, text,
                         has_too_many_kills ? "; kill fewer tasks with one request" : "");
        reply_error(s, p->command->token,
                    status == -E2BIG ? MU_E_LIMIT : MU_E_UNAVAILABLE, why);
        /* A change that is too big is the user's mistake, not the registry's. */
        emit_log(s, status == -E2BIG ? MU_INFO : MU_ERROR,
                 "the registry could not store a user's change: reason=%s", text);
        if (status == -E2BIG && p->command->is_automatic) {
            release_refused(s, p, why);
        }
        if (p->changes_tree) {
            reply_to_watches(s, why);
        }
    }
    proposal_free(p);
}

/* ---- the queue ---- */

static void
commit_or_apply(struct scheduler *s, struct proposal *p, struct record_list *records)
{
    if (records->count > 0) {
        s->commands.in_flight = true;
        mark_cancelled(s, p, true);
        mark_given_up(s, p, true);
        store_commit_proposal(s, p, records);
    } else {
        /* There is nothing to store, so do not wait. */
        proposal_apply(s, p);
        proposal_free(p);
    }
}

static void run_reset(struct scheduler *s, struct queued_command *c)
{
    const char *id = c->ids.count > 0 ? c->ids.v[0] : "";
    struct sched_app *a = app_get(s, id);
    if (a == NULL || a->launch.want == 0) {
        mu_auto_free char *text =
            mu_xasprintf("Application %s not found in tasks queue.", id);
        reply_error(s, c->token, MU_E_NOT_FOUND, text);
        queued_command_free(c);
        return;
    }
    struct proposal *p = MU_NEW(struct proposal);
    struct record_list records = {0};
    p->command = c;
    /* Remove the record of the launch delay, or the next leader would restore the
     * delay. */
    if (a->launch.is_recorded) {
        record_delay_removal(&records, id);
    }
    commit_or_apply(s, p, &records);
}

static void run_orphan_deletion(struct scheduler *s, struct queued_command *c)
{
    struct proposal *p = MU_NEW(struct proposal);
    struct record_list records = {0};
    struct mu_error err;
    p->command = c;
    int rc = orphans_propose_deletion(s, &c->ids, &records, &err);
    if (rc < 0) {
        reply_error(s, c->token, rc, err.text);
        proposal_free(p);
    } else {
        commit_or_apply(s, p, &records);
    }
}

static void run_rebalance(struct scheduler *s, struct queued_command *c)
{
    const struct mu_move_row *moves = NULL;
    size_t count = 0;
    struct mu_error err;
    int rc = rebalance_begin(s, c->dry_run, &moves, &count, &err);
    if (rc < 0) {
        reply_error(s, c->token, rc, err.text);
    } else {
        struct scheduler_reply *r = reply_begin(s, c->token, 0);
        r->moves = moves;
        r->move_count = count;
        r->text = mu_xstrdup(rc == 0     ? NULL
                             : count > 0 ? "The plan has reached its limit. Rebalance "
                                           "again afterwards for further moves."
                                         : "The planner has reached its limit of work "
                                           "before it has looked at all hosts.");
    }
    queued_command_free(c);
}

static void run_hold(struct scheduler *s, struct queued_command *c)
{
    struct mu_error err;
    int rc = pauses_command(s, &c->ids, c->hold_ms, &err);
    reply_begin(s, c->token, rc)->text = rc < 0 ? mu_xstrdup(err.text) : NULL;
    queued_command_free(c);
}

static int prepare_new_host(struct scheduler *s,
                            struct sched_home *old,
                            const struct known_host *host,
                            struct mu_buf *why)
{
    int rc = old->task != NULL && !rehearsal_is_open(s, old, host)
                 ? ahead_fetch_for_move(s, old->task, host, why)
                 : 0;
    return rc < 0 ? rc : rehearsal_ask(s, old, host, why);
}

static void run_place(struct scheduler *s, struct queued_command *c)
{
    if (c->ids.count != 3) {
        reply_error(s, c->token, MU_E_INVALID,
                    "A place needs an app, an agent and a home.");
    } else {
        const struct site_request in = {c->ids.v[0], c->ids.v[1],    c->ids.v[2],
                                        NULL,        c->create_only, c->force};
        struct sched_home *old = home_of_row(s, in.app_id, in.replaced);
        struct scheduler_reply r = {0};
        MU_AUTO_BUF(why, 8192);
        r.status = sites_choose(s, &in, &r, &why);
        if (r.status == 0 && c->hold_ms > 0 && old != NULL) {
            mu_buf_clear(&why);
            r.status =
                prepare_new_host(s, old, mu_omap_get(&s->hosts.all, r.agent_id), &why);
        }
        r.text = r.status < 0 ? mu_xstrdup(mu_buf_str(&why)) : NULL;
        *reply_begin(s, c->token, 0) = r;
    }
    queued_command_free(c);
}

/* The command changes nothing, as far as this process knows. But another process may have
 * become the leader and changed the apps. In that case the registry refuses every write
 * from this process. So write the framework id again, as a test of leadership. */
static void record_presence(const struct scheduler *s, struct record_list *out)
{
    record_framework(out, &s->framework_id);
}

static void run_change(struct scheduler *s, struct queued_command *c)
{
    struct proposal *p = MU_NEW(struct proposal);
    struct outcome o = {0};
    struct record_list records = {0};
    p->command = c;
    if (!release_propose(s, p, &o)) {
        propose(s, p, &o);
    }
    if (o.status != 0 && c->is_automatic) {
        /* The text is stored, and its readers may not see the other app. */
        release_refused(s, p, o.other.without[0] != '\0' ? o.other.without : o.err.text);
    }
    /* A dry run changes nothing, so no event reports that it was refused. */
    o.refuses_tree = o.refuses_tree && !c->dry_run;
    if (o.status == 0 && c->dry_run && p->changes_tree) {
        reply_steps(s, p);
        proposal_free(p);
    } else if (o.status != 0) {
        reply_refused(s, c, &o);
        proposal_free(p);
    } else {
        proposal_record(s, p, &records);
        if (records.count == 0) {
            record_presence(s, &records);
        }
        commit_or_apply(s, p, &records);
    }
    mu_strings_release(&o.conflicts);
}

static void run_judgement(struct scheduler *s, struct queued_command *c)
{
    struct proposal *p = MU_NEW(struct proposal);
    struct record_list records = {0};
    struct mu_error err;
    p->command = c;
    int rc = release_take_evidence(s, p, &err);
    if (rc < 0) {
        reply_error(s, c->token, rc, err.text);
        proposal_free(p);
    } else {
        version_notes_record(p, &records);
        commit_or_apply(s, p, &records);
    }
}

static bool run_digests(struct scheduler *s)
{
    struct proposal *p = digest_command_next(s);
    struct record_list records = {0};
    if (p == NULL) {
        return false;
    }
    proposal_record(s, p, &records);
    commit_or_apply(s, p, &records);
    return true;
}

static bool run_probation(struct scheduler *s)
{
    const struct probation_command next = probation_next_command(s);
    if (next.marks != NULL) {
        struct record_list records = {0};
        version_notes_record(next.marks, &records);
        commit_or_apply(s, next.marks, &records);
    } else if (next.redeployment != NULL) {
        run_change(s, next.redeployment);
    }
    return next.marks != NULL || next.redeployment != NULL;
}

void commands_run(struct scheduler *s)
{
    if (s->state == SCHED_READY && secrets_need_sweep(s)) {
        const struct mu_command_request sweep = {.struct_size = sizeof(sweep),
                                                 .type = MU_CMD_SECRET_DELETE};
        commands_add(s, SCHED_NO_TOKEN, &sweep);
    }
    while (!s->commands.in_flight) {
        /* Until a failure is stored, a failover would lose it. So it comes first. */
        struct queued_command *own = release_next_command(s);
        if (own != NULL) {
            run_change(s, own);
            continue;
        }
        if (run_probation(s)) {
            continue;
        }
        if (run_digests(s) || mu_list_empty(&s->commands.waiting)) {
            return;
        }
        struct mu_list *first = s->commands.waiting.next;
        struct queued_command *c = mu_list_entry(first, struct queued_command, link);
        mu_list_remove(first);
        s->commands.count--;
        switch (c->type) {
        case MU_CMD_QUEUE_RESET:
            run_reset(s, c);
            break;
        case MU_CMD_ORPHANS_DELETE:
            run_orphan_deletion(s, c);
            break;
        case MU_CMD_REBALANCE:
            run_rebalance(s, c);
            break;
        case MU_CMD_RELEASE_JUDGE:
            run_judgement(s, c);
            break;
        case MU_CMD_HOME_HOLD:
            run_hold(s, c);
            break;
        case MU_CMD_HOME_PLACE:
            run_place(s, c);
            break;
        case MU_CMD_ABDICATE:
            /* Answer before giving up leadership, because the next leader cannot answer
             * this command. */
            (void)reply_begin(s, c->token, 0);
            (void)emit(s, SCHED_FX_ABDICATE);
            queued_command_free(c);
            break;
        case MU_CMD_APPS_PUT:
        case MU_CMD_APP_DELETE:
        case MU_CMD_APP_RESTART:
        case MU_CMD_TASKS_KILL:
        case MU_CMD_DEPLOYMENT_STOP:
        case MU_CMD_DEPLOYMENT_PROMOTE:
        case MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS:
        case MU_CMD_RELEASE_OUTPUT:
        case MU_CMD_CALLBACK_ADD:
        case MU_CMD_CALLBACK_REMOVE:
        case MU_CMD_APP_VERSIONS_ADD:
        case MU_CMD_VOLUME_RESTORE:
        case MU_CMD_SECRET_SET:
        case MU_CMD_SECRET_DELETE:
        case MU_CMD_SECRET_STAGE:
        case MU_CMD_SECRET_SELECT:
        case MU_CMD_QUOTA_SET:
            run_change(s, c);
            break;
        default:
            reply_error(s, c->token, MU_E_UNSUPPORTED, "unknown command");
            queued_command_free(c);
            break;
        }
    }
}

/* See operations.h. */
#include "leader/operations.h"

#include <muster/notices.h>

#include "apps/compose/wording.h"
#include "apps/moves.h"
#include "apps/retention.h"
#include "kit/alloc.h"
#include "leader/borrowers.h"
#include "leader/coverage.h"
#include "leader/series.h"
#include "leader/sizes.h"
#include "targets/targets.h"

enum {
    ENDED_MAX = BK_OPERATIONS_MAX,
    LOOK_MS = 500,
    LOOK_QUICKLY_MS = 25, /* while an app is down */
    /* The age of a record tells the next leader how long the operation has rested. */
    RESTAMP_MS = 5 * 60 * 1000,
};

/* An action without a name leaves the state as it is. */
static const char *const state_names[BK_END + 1] = {
    [BK_AWAIT_TURN] = "waiting",      [BK_AWAIT_HOSTS] = "waiting",
    [BK_PLACE] = "reserving",         [BK_COPY] = "copying",
    [BK_COPY_FROZEN] = "copying",     [BK_DUMP] = "dumping",
    [BK_COPY_DUMP] = "copying",       [BK_HOLD] = "stopping",
    [BK_COPY_STOPPED] = "final copy", [BK_UPLOAD] = "uploading",
    [BK_PRUNE] = "pruning",           [BK_DOWNLOAD] = "downloading",
    [BK_CHECK] = "checking",          [BK_DELETE] = "pruning",
    [BK_SWITCH] = "switching",        [BK_AWAIT_START] = "starting",
    [BK_CALL_OFF] = "going back",     [BK_AWAIT_BORROWERS] = "starting",
};

static const char *noun_of(const struct bk_operation *o)
{
    if (o->machine.plan == BK_DELETION) {
        return "deletion of a backup";
    }
    return o->machine.plan == BK_TRIAL ? "test restore"
                                       : plug_get_text(o->record, OPERATION.kind);
}

static const char *fault_text(const struct bk_operation *o)
{
    switch (o->machine.fault) {
    case BK_NO_FAULT:
        break;
    case BK_STEP_FAILED:
        return plug_get_text(o->facts, FACTS.reason);
    case BK_CANCELLED:
        return plug_get_text(o->record, OPERATION.cancelled);
    case BK_HOME_CHANGED:
        return "the instance was removed or has got other volumes meanwhile";
    case BK_HOLD_BROKEN:
        return "the instance did not stay stopped during the last copy";
    case BK_PAUSE_TOO_LONG:
        return "the stop and the last copy took longer than backup.maxPauseSeconds";
    case BK_NEVER_QUIET:
        return "an instance or a job that uses the volumes did not stop within 15 "
               "minutes";
    case BK_HOST_AWAY:
        return "a host lost its connection to the master";
    case BK_TOO_OFTEN:
        return "changes of the leader interrupted it four times";
    case BK_WENT_BACK:
        return "the instance has not started on the new host, and has returned";
    case BK_BORROWER_DOWN:
        return "the volumes have moved, but an instance that shares them has not started";
    case BK_NOT_STARTED:
        return "the instance has its new data, but has not started with it. It is not "
               "rolled back automatically. See 'muster status'";
    }
    return NULL;
}

/* Like fault_text(), with the details that a notice must not have. */
static char *full_reason(const struct bk_operation *o)
{
    if (o->machine.fault == BK_NOT_STARTED && o->start.home != NULL) {
        return bk_start_stranded(&o->start, o->record,
                                 plug_get_text(o->facts, FACTS.reason));
    }
    if (o->machine.fault == BK_BORROWER_DOWN) {
        return bk_start_borrower_down(&o->start, o->record);
    }
    if (o->machine.fault == BK_WENT_BACK) {
        return mu_xasprintf("%s. The instance has returned to its volumes on %s",
                            plug_get_text(o->record, OPERATION.cancelled),
                            plug_get_text(o->record, OPERATION.from));
    }
    return mu_xstrdup(fault_text(o));
}

json_t *
bk_operation_record(const struct bk_env *env, const char *kind, const json_t *home)
{
    json_auto_t *id = bk_new_id(env);
    return json_pack(
        "{s:s#,s:s,s:s,s:I,s:o*,s:o*,s:o*,s:s,s:I}", OPERATION.id.key,
        json_string_value(id), 16, OPERATION.kind.key, kind, OPERATION.app.key,
        plug_get_text(home, HOME.app), OPERATION.number.key,
        (json_int_t)plug_get_number(home, HOME.number), OPERATION.instance.key,
        plug_share(home, HOME.id), OPERATION.source.key, plug_share(home, HOME.agent),
        OPERATION.from.key, plug_share(home, HOME.host), OPERATION.state.key, "waiting",
        OPERATION.began.key, (json_int_t)env->host->wall_ms(env->host));
}

static bool is_same_instance(const json_t *a, const json_t *b)
{
    return plug_has_text(a, INSTANCE.app, plug_get_text(b, INSTANCE.app)) &&
           plug_get_number(a, INSTANCE.number) == plug_get_number(b, INSTANCE.number);
}

/* Does the operation concern this instance? The backups and trials of a shared series
 * concern all. */
static bool concerns(const struct bk_operation *o, const json_t *instance)
{
    const char *app = plug_get_text(instance, INSTANCE.app);
    return is_same_instance(o->record, instance) ||
           (o->machine.plan <= BK_TRIAL && plug_has_text(o->record, OPERATION.app, app) &&
            bk_series_is_shared(o->env, app));
}

struct bk_operation *
bk_operation_of(const struct bk_env *env, const json_t *home, const char *kind)
{
    mu_list_each (struct bk_operation, o, &env->leader->operations, link) {
        if (concerns(o, home) &&
            (kind == NULL || plug_has_text(o->record, OPERATION.kind, kind))) {
            return o;
        }
    }
    return NULL;
}

/* ---- what the machine sees ---- */

/* The scheduler counts a restored instance for the constraints only from its switch on.
 * Until then, a second restore would choose the same host. */
static bool competes_for_host(const struct bk_operation *o,
                              const struct bk_operation *other)
{
    const char *app_id = plug_get_text(o->record, OPERATION.app);
    if (o->machine.plan != BK_RESTORE || other->machine.plan != BK_RESTORE ||
        !plug_has_text(other->record, OPERATION.app, app_id) ||
        other->start.home != NULL) {
        return false;
    }
    struct mu_app *app = bk_app(o->env, app_id);
    bool competes = app != NULL && app->constraint_count > 0;
    mu_app_unref(app);
    return competes;
}

struct watch_search {
    const char *app_id;
    bool is_watched;
};

static void find_watch(void *arg, const void *row)
{
    struct watch_search *search = arg;
    const struct mu_deployment_row *d = row;
    for (size_t i = 0; d->serves && i < d->affected_count; i++) {
        search->is_watched |= strcmp(d->affected[i], search->app_id) == 0;
    }
}

/* The scheduler refuses a restore during a release. But `compose up -d` returns when only
 * the watch is left, and that ends by itself. */
static bool awaits_watch(const struct bk_operation *o)
{
    struct watch_search search = {.app_id = plug_get_text(o->record, OPERATION.app)};
    if (o->machine.plan == BK_RESTORE) {
        (void)o->env->core->query(o->env->core, MU_Q_DEPLOYMENTS, NULL, find_watch,
                                  &search);
    }
    return search.is_watched;
}

/* An instance has one operation at a time. A host has one of each kind, so that its disk
 * needs room for only one copy. Restores are too urgent for that. */
static bool has_turn(const struct bk_operation *o)
{
    const json_t *r = o->record;
    if (awaits_watch(o)) {
        plug_set(o->facts, FACTS.note,
                 json_string("it waits until the watch of the release is over"));
        return false;
    }
    mu_list_each (struct bk_operation, other, &o->env->leader->operations, link) {
        if (*other->machine.at == BK_AWAIT_TURN) {
            continue;
        }
        if (competes_for_host(o, other)) {
            plug_set(o->facts, FACTS.note,
                     json_sprintf("it waits until the restore %s has taken a host",
                                  plug_get_text(other->record, OPERATION.id)));
            return false;
        }
        const char *kind = plug_get_text(other->record, OPERATION.kind);
        bool is_same = concerns(o, other->record) || concerns(other, r);
        if (is_same ||
            (o->machine.plan != BK_RESTORE && plug_has_text(r, OPERATION.kind, kind) &&
             plug_has_text(r, OPERATION.source,
                           plug_get_text(other->record, OPERATION.source)))) {
            plug_set(
                o->facts, FACTS.note,
                json_sprintf("it starts when the %s of %s has finished (operation %s)",
                             noun_of(other),
                             is_same ? "this instance" : "another instance on its host",
                             plug_get_text(other->record, OPERATION.id)));
            return false;
        }
    }
    return true;
}

/* An agent reports on its volumes a moment after it has connected. An operation that
 * began in between would fail. */
static bool is_away(const struct bk_env *env, const char *agent_id)
{
    json_auto_t *agents = bk_agents(env, agent_id);
    struct plug_retention kept;
    plug_retention_of(env->core, agent_id, "", &kept);
    return agent_id[0] != '\0' && (json_array_size(agents) == 0 || !kept.is_known);
}

/* Lend the home that the switch has made, or return NULL. */
static const json_t *successor_of(const struct bk_operation *o, const json_t *homes)
{
    const json_t *earlier = plug_get(o->record, OPERATION.earlier);
    bool may_exist = earlier != NULL && bk_home_of(o, homes) == NULL;
    for (size_t i = 0; may_exist && i < json_array_size(homes); i++) {
        const json_t *h = json_array_get(homes, i);
        if (plug_has_text(h, HOME.agent, plug_get_text(o->record, OPERATION.target)) &&
            (is_same_instance(h, o->record) ||
             plug_get_number(o->record, OPERATION.number) == UINT32_MAX) &&
            !json_is_true(json_object_get(earlier, plug_get_text(h, HOME.id)))) {
            return h;
        }
    }
    return NULL;
}

static bool has_same_volumes(const json_t *a, const json_t *b)
{
    const json_t *of_a = plug_get(a, HOME.volumes), *of_b = plug_get(b, HOME.volumes);
    bool is_same = json_array_size(of_a) == json_array_size(of_b);
    for (size_t i = 0; is_same && i < json_array_size(of_a); i++) {
        is_same = bk_find(of_b, VOLUME.id,
                          plug_get_text(json_array_get(of_a, i), VOLUME.id)) != NULL;
    }
    return is_same;
}

/* A new leader learns the roles only after the hosts have come. */
static bool awaits_holder(const struct bk_operation *o, const json_t *homes)
{
    return o->machine.plan < BK_TRIAL &&
           bk_series_is_shared(o->env, plug_get_text(o->record, OPERATION.app)) &&
           bk_series_holder(o->env, homes) == NULL;
}

static struct bk_view view_of(const struct bk_operation *o, const json_t *homes)
{
    const json_t *r = o->record, *home = bk_home_of(o, homes),
                 *next = successor_of(o, homes);
    const json_t *at_first = plug_get(o->facts, FACTS.home);
    bool is_homeless = plug_has_text(r, OPERATION.instance, "");
    bool needs_source = o->machine.plan != BK_TRIAL && !plug_get_flag(home, HOME.lost);
    const char *source = next != NULL ? plug_get_text(r, OPERATION.source)
                                      : plug_get_text(home, HOME.agent);
    return (struct bk_view){
        .now_ms = o->env->host->now_ms(o->env->host),
        .quiet = is_homeless
                     ? 1
                     : (uint64_t)plug_get_number(next != NULL ? next : home, HOME.quiet),
        .has_turn = *o->machine.at == BK_AWAIT_TURN && has_turn(o),
        .is_cancelled = !plug_has_text(r, OPERATION.cancelled, ""),
        .is_host_away = (needs_source && is_away(o->env, source)) ||
                        awaits_holder(o, homes) ||
                        is_away(o->env, plug_get_text(r, OPERATION.target)),
        .is_home_changed =
            is_homeless
                ? json_array_size(homes) > 0
                : home == NULL || (at_first != NULL && o->machine.plan != BK_RESTORE &&
                                   !has_same_volumes(home, at_first)),
        .is_switched = next != NULL,
        .is_started =
            plug_get_flag(next, HOME.made) && !plug_get_flag(next, HOME.restoring),
        .failed_launches = o->start.failures,
        .is_launching = !plug_has_text(next, HOME.task, ""),
        .can_return = next != NULL && o->start.obstacle == NULL,
        .is_proven = bk_sizes_scope(o->ledger) == BK_PRUNE_ANY,
    };
}

/* ---- results ---- */

static void note_backup(struct bk_operation *o, json_t *result)
{
    const json_t *trial = plug_get(o->ledger, LEDGER.trial);
    plug_set(o->ledger, LEDGER.last, result);
    if (o->machine.fault != BK_NO_FAULT) {
        /* A cancelled backup is not repeated before its next due time. */
        plug_set(o->ledger, LEDGER.failures,
                 json_integer(o->machine.fault == BK_CANCELLED
                                  ? 0
                                  : plug_get_number(o->ledger, LEDGER.failures) + 1));
        return;
    }
    plug_set(result, OUTCOME.pauseMs, plug_share(o->end, OPERATION.pauseMs));
    plug_set(result, OUTCOME.pruning,
             trial != NULL && !plug_get_flag(trial, OUTCOME.ok)
                 ? json_string("the last test restore has failed")
             : bk_sizes_have_shrunk(o->ledger) ? json_string("the backup has shrunk")
                                               : plug_share(o->facts, FACTS.pruning));
    plug_set(result, OUTCOME.pruneFailed,
             plug_has_text(o->facts, FACTS.pruning, "") ? NULL : json_true());
    plug_set(o->ledger, LEDGER.failures, NULL);
    plug_set(o->ledger, LEDGER.instance, plug_share(o->record, OPERATION.instance));
    plug_set(o->ledger, LEDGER.since, plug_share(o->facts, FACTS.began));
    bk_target_save_soon(o->env,
                        plug_get_text(plug_get(o->facts, FACTS.policy), POLICY.to),
                        o->machine.is_fresh);
}

/* A person who looks for a good backup tries older ones. That says nothing about the
 * newest one, so it must neither hide its failure nor allow pruning. */
static bool tries_newest(const struct bk_operation *o)
{
    const char *id = plug_get_text(o->record, OPERATION.named);
    const char *newest =
        plug_get_text(json_array_get(plug_get(o->ledger, LEDGER.backups), 0), BACKUP.id);
    return strncmp(id, newest, strnlen(id, strlen(newest))) == 0;
}

/* The ledger must not vouch for a backup that is gone. */
static void note_deletion(json_t *ledger, const char *id)
{
    const json_t *left = plug_get(ledger, LEDGER.backups);
    if (plug_has_text(ledger, LEDGER.proven, id) &&
        bk_find(left, BACKUP.id, id) == NULL) {
        plug_set(ledger, LEDGER.proven, NULL);
        if (plug_get_flag(plug_get(ledger, LEDGER.trial), OUTCOME.ok)) {
            plug_set(ledger, LEDGER.trial, NULL);
        }
    }
    if (json_array_size(left) == 0) {
        plug_set(ledger, LEDGER.last, NULL);
    }
}

static void note_result(struct bk_operation *o, const json_t *homes)
{
    const json_t *r = o->end;
    bool is_ok = o->machine.fault == BK_NO_FAULT;
    json_auto_t *result = json_pack("{s:b,s:o,s:o*}", OUTCOME.ok.key, is_ok,
                                    OUTCOME.time.key, plug_share(r, OPERATION.ended),
                                    OUTCOME.reason.key, plug_share(r, OPERATION.reason));
    if (o->machine.plan < BK_TRIAL) {
        note_backup(o, json_incref(result));
    } else if (o->machine.plan == BK_TRIAL && tries_newest(o)) {
        plug_set(result, OUTCOME.backup, plug_share(r, OPERATION.backup));
        plug_set(result, OUTCOME.host, plug_share(r, OPERATION.to));
        plug_set(result, OUTCOME.checked,
                 json_boolean(plug_get_flag(o->facts, FACTS.checked)));
        const json_t *was_ok = plug_get(plug_get(o->ledger, LEDGER.trial), OUTCOME.ok);
        plug_set(o->ledger, LEDGER.trialFailedAgain,
                 !is_ok && json_is_false(was_ok) ? json_true() : NULL);
        plug_set(o->ledger, LEDGER.trial, json_incref(result));
        if (is_ok && !bk_sizes_have_shrunk(o->ledger)) {
            plug_set(o->ledger, LEDGER.proven, plug_share(r, OPERATION.backup));
        }
    } else if (o->machine.plan == BK_DELETION) {
        note_deletion(o->ledger, plug_get_text(r, OPERATION.named));
    } else if (o->machine.plan == BK_MOVE &&
               (is_ok || o->machine.fault == BK_BORROWER_DOWN)) {
        /* The data is the same, so its schedule and its proof still hold. */
        plug_set(o->ledger, LEDGER.instance, plug_share(successor_of(o, homes), HOME.id));
    }
    bk_ledger_store(o->env, o->ledger);
}

/* For a backup or a trial, call this before the ledger has the result. Only the first
 * failure in a row is urgent: a fault that lasts becomes a finding (schedule.c). A lost
 * host has its own alert. */
static void tell_end(const struct bk_operation *o)
{
    bool is_trial = o->machine.plan == BK_TRIAL, is_routine = o->machine.plan <= BK_TRIAL;
    bool is_ok = o->machine.fault == BK_NO_FAULT;
    if (is_ok && is_routine) {
        return;
    }
    const json_t *before = plug_get(o->ledger, is_trial ? LEDGER.trial : LEDGER.last);
    const char *app = plug_get_text(o->record, OPERATION.app);
    /* The reason of a step may quote a user's command. */
    bool has_reason = !is_ok && o->machine.fault != BK_STEP_FAILED;
    struct mu_app *owner = bk_app(o->env, app);
    mu_auto_free char *text = mu_xasprintf(
        "The %s of %s %s%s%s.", noun_of(o),
        owner != NULL ? plug_owner_title(owner).s : app, is_ok ? "is done" : "has failed",
        has_reason ? ": " : "", has_reason ? fault_text(o) : "");
    mu_app_unref(owner);
    mu_auto_free char *command = mu_xasprintf("muster volume backups %s", app);
    struct mu_notice n = {sizeof(n), "backup", text, app, .command = command};
    n.is_urgent = is_routine && !json_is_false(plug_get(before, OUTCOME.ok)) &&
                  (!is_trial || tries_newest(o)) && o->machine.fault != BK_CANCELLED &&
                  o->machine.fault != BK_HOST_AWAY && o->machine.fault != BK_HOME_CHANGED;
    mu_notice_tell(o->env->host, &n);
}

struct replaced_search {
    const json_t *record;
    int64_t kept_ms;
    char *id;
};

/* An earlier failure may have left an older copy of the same instance. */
static void find_replaced(void *arg, const void *row)
{
    struct replaced_search *search = arg;
    const struct mu_volume_row *v = row;
    if (v->role == NULL && v->home_id != NULL && v->kept_ms > search->kept_ms &&
        plug_has_text(search->record, OPERATION.instance, v->home_id)) {
        search->kept_ms = v->kept_ms;
        mu_text_set(&search->id, v->id);
    }
}

/* Returns a sentence to append, or "" if there is no restore to undo. The caller frees
 * it. */
static char *advise_undo(const struct bk_env *env, const json_t *record)
{
    struct replaced_search search = {.record = record};
    if (plug_has_text(record, OPERATION.kind, "restore")) {
        (void)env->core->query(env->core, MU_Q_VOLUMES,
                               plug_get_text(record, OPERATION.source), find_replaced,
                               &search);
    }
    mu_auto_free char *id = search.id;
    return id != NULL
               ? mu_xasprintf(". To undo the restore, run 'muster volume restore %s'", id)
               : mu_xstrdup("");
}

void bk_operation_note_unready(struct bk_env *env, json_t *record, const char *unready)
{
    if (!plug_has_text(record, OPERATION.state, "done")) {
        return;
    }
    const char *id = plug_get_text(record, OPERATION.app);
    /* All viewers of the app read the reason, so it names no app of another group. */
    struct mu_app *app =
        unready != NULL && !plug_is_stranger(unready, id) ? bk_app(env, unready) : NULL;
    mu_auto_free char *undo = advise_undo(env, record);
    mu_auto_free char *reason =
        mu_xasprintf("the data is in place, but %s was not ready%s",
                     app != NULL ? app->id : "a service", undo);
    mu_app_unref(app);
    plug_set(record, OPERATION.state, json_string("failed"));
    plug_set(record, OPERATION.reason, bk_string(reason));
    mu_auto_free char *text =
        mu_xasprintf("The %s of %s has failed: %s.",
                     plug_get_text(record, OPERATION.kind), id, reason);
    mu_auto_free char *command = mu_xasprintf("muster volume backups %s", id);
    const struct mu_notice n = {sizeof(n), "backup", text, id, .command = command};
    mu_notice_tell(env->host, &n);
}

static void free_operation(struct bk_operation *o)
{
    bk_action_drop(o);
    mu_list_remove(&o->link);
    o->env->leader->operation_count--;
    json_decref(o->record);
    json_decref(o->end);
    json_decref(o->facts);
    json_decref(o->ledger);
    bk_start_release(&o->start);
    free(o);
}

static void end_operation(struct bk_operation *o, const json_t *homes)
{
    const struct mu_host *host = o->env->host;
    mu_auto_free char *reason = full_reason(o);
    if (o->start.borrower != NULL) {
        bk_remark(o->record, "%s", o->start.borrower);
    }
    json_t *r = o->end = json_copy(o->record);
    plug_set(o->record, OPERATION.ending, json_true());
    plug_set(r, OPERATION.state, json_string(reason == NULL ? "done" : "failed"));
    plug_set(r, OPERATION.reason, reason != NULL ? bk_string(reason) : NULL);
    plug_set(r, OPERATION.note, reason == NULL ? plug_share(r, OPERATION.remark) : NULL);
    plug_set(r, OPERATION.down, o->machine.fault >= BK_NOT_STARTED ? json_true() : NULL);
    plug_set(r, OPERATION.ended, json_integer(host->wall_ms(host)));
    plug_set(r, OPERATION.pauseMs,
             o->machine.pause_ms > 0 ? json_integer((json_int_t)o->machine.pause_ms)
                                     : NULL);
    host->log(host, reason == NULL ? MU_INFO : MU_WARN,
              reason == NULL ? "an operation on volumes is done"
                             : "an operation on volumes has failed",
              "id=%s kind=%s app=%s reason=%s", plug_get_text(r, OPERATION.id),
              plug_get_text(r, OPERATION.kind), plug_get_text(r, OPERATION.app),
              plug_get_text(r, OPERATION.reason));
    /* The ledger's result is true even if the next leader repeats the operation. */
    if (o->machine.plan <= BK_TRIAL) {
        tell_end(o);
    }
    if (o->ledger != NULL) {
        note_result(o, homes);
    }
    plug_set(r, OPERATION.earlier, NULL);
    bk_action_drop(o);
    bk_action_store_end(o);
}

/* ---- the readiness of the services ---- */

/* An operation does not wait for that, because in a row of operations, a service may need
 * the next one. */
static void watch_users(const struct bk_operation *o)
{
    struct bk_leader *l = o->env->leader;
    l->watched = l->watched != NULL ? l->watched : json_object();
    json_object_set_new(
        l->watched, plug_get_text(o->end, OPERATION.app),
        json_pack("{s:s}", OPERATION.id.key, plug_get_text(o->end, OPERATION.id)));
}

static bool replaces_data(const struct bk_operation *o)
{
    return o->machine.plan == BK_RESTORE || o->machine.plan == BK_MOVE;
}

static bool is_group_changing(const struct bk_leader *l, const char *app_id)
{
    mu_list_each (struct bk_operation, o, &l->operations, link) {
        if (replaces_data(o) &&
            !plug_is_stranger(plug_get_text(o->record, OPERATION.app), app_id)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the watch is over. */
static bool look_at_users(struct bk_env *env, const char *app_id, json_t *watch)
{
    int64_t now_ms = (int64_t)env->host->now_ms(env->host);
    json_t *r =
        bk_find(env->leader->ended, OPERATION.id, plug_get_text(watch, OPERATION.id));
    if (!plug_has_text(r, OPERATION.state, "done")) {
        return true;
    }
    if (plug_get(watch, OPERATION.began) == NULL ||
        is_group_changing(env->leader, app_id)) {
        plug_set(watch, OPERATION.began, json_integer(now_ms));
    }
    mu_auto_free char *unready = NULL;
    enum bk_readiness found = bk_users_look(
        env, r, (uint64_t)(now_ms - plug_get_number(watch, OPERATION.began)), &unready);
    if (found == BK_UNREADY) {
        bk_operation_note_unready(env, r, unready);
        bk_record_store(env, BK_OPERATIONS, r, NULL, NULL);
    }
    return found != BK_GETS_READY;
}

static void settle_end(struct bk_operation *o)
{
    if (o->is_end_stored) {
        if (o->machine.plan > BK_TRIAL) {
            tell_end(o);
        }
        if (replaces_data(o)) {
            watch_users(o);
        }
        bk_operations_add(o->env, o->end, false);
        bk_operations_wake(o->env);
        free_operation(o);
    } else if (o->awaited == NULL) {
        bk_action_store_end(o);
    }
}

/* ---- the queue ---- */

static void show_state(struct bk_operation *o)
{
    const struct mu_host *host = o->env->host;
    enum bk_action at = *o->machine.at;
    const char *state =
        plug_get_flag(o->facts, FACTS.paused) ? "paused" : state_names[at];
    mu_auto_free char *start = bk_start_note(&o->start, o->record);
    const char *wait =
        at == BK_AWAIT_HOSTS ? "it waits for its hosts to connect to the master"
        : at == BK_AWAIT_QUIET
            ? "it waits for the tasks and jobs that use the volumes to stop"
        : at == BK_AWAIT_START     ? start
        : at == BK_AWAIT_BORROWERS ? o->start.borrower
                                   : NULL;
    json_t *r = o->record;
    plug_set(r, OPERATION.note,
             wait != NULL ? bk_string(wait) : plug_share(o->facts, FACTS.note));
    if (state != NULL && !plug_has_text(r, OPERATION.state, state) &&
        (at != BK_HOLD || !o->machine.is_returning) &&
        (at != BK_PLACE || plug_has_text(r, OPERATION.state, "waiting"))) {
        plug_set(r, OPERATION.state, json_string(state));
        host->log(host, MU_INFO, "an operation on volumes goes on",
                  "id=%s kind=%s app=%s state=%s", plug_get_text(r, OPERATION.id),
                  plug_get_text(r, OPERATION.kind), plug_get_text(r, OPERATION.app),
                  state);
    }
}

/* Return true if an app is down. Each answer wakes the queue, so one action is enough. */
static bool step_operation(struct bk_operation *o)
{
    if (o->end != NULL) {
        settle_end(o);
        return false;
    }
    json_auto_t *homes = bk_homes(o->env, plug_get_text(o->record, OPERATION.app));
    if (homes == NULL) {
        return false;
    }
    /* The volumes are newer than any backup, and the app writes to them again. */
    if (plug_get_flag(o->record, OPERATION.lost) &&
        json_is_false(plug_get(bk_home_of(o, homes), HOME.lost))) {
        plug_set(o->record, OPERATION.cancelled,
                 json_string("the lost volumes are back, and the instance keeps them"));
    }
    const json_t *next = successor_of(o, homes);
    if (next != NULL) {
        bk_start_look(&o->start, o->env, o->record, next);
    } else if (!o->machine.is_ending) {
        bk_start_release(&o->start);
    }
    struct bk_view view = view_of(o, homes);
    if (view.is_started && !o->machine.is_ending) {
        mu_text_set(&o->start.borrower, NULL);
        view.borrowers = bk_borrowers_look(o->env, o->record, &o->start.borrower);
    }
    enum bk_action action = bk_machine_next(&o->machine, &view);
    if (action == BK_END) {
        end_operation(o, homes);
        return false;
    }
    if (action == BK_HOLD && o->machine.plan == BK_MOVE && !o->machine.is_returning) {
        bk_borrowers_note(o->env, o->record);
    }
    if (action != BK_NOTHING) {
        bk_action_do(o, action, homes);
    } else if (o->env->host->wall_ms(o->env->host) -
                   plug_get_number(o->record, OPERATION.stored) >
               RESTAMP_MS) {
        bk_record_store(o->env, BK_OPERATIONS, o->record, NULL, NULL);
    }
    show_state(o);
    return o->machine.held_ms != 0 && !o->machine.is_busy;
}

static void on_look(void *arg)
{
    struct bk_env *env = arg;
    struct bk_leader *l = env->leader;
    bool is_urgent = false;
    l->step_timer = NULL;
    mu_list_each_safe (struct bk_operation, o, &l->operations, link) {
        is_urgent = step_operation(o) || is_urgent;
    }
    const char *app_id;
    json_t *watch;
    void *next;
    json_object_foreach_safe (l->watched, next, app_id, watch) {
        if (look_at_users(env, app_id, watch)) {
            json_object_del(l->watched, app_id);
        }
    }
    env->host->gauge_set(env->host, "backups/operations", (double)l->operation_count);
    if (l->step_timer == NULL && l->operation_count + json_object_size(l->watched) > 0) {
        l->step_timer = env->host->timer_start(
            env->host, is_urgent ? LOOK_QUICKLY_MS : LOOK_MS, on_look, env);
    }
}

void bk_operations_wake(struct bk_env *env)
{
    env->host->timer_cancel(env->host, env->leader->step_timer);
    env->leader->step_timer = env->host->timer_start(env->host, 0, on_look, env);
}

void bk_operations_add(struct bk_env *env, json_t *record, bool is_fresh)
{
    struct bk_leader *l = env->leader;
    if (plug_get(record, OPERATION.ended) != NULL) {
        json_array_append(l->ended, record);
        if (json_array_size(l->ended) > ENDED_MAX) {
            bk_record_remove(env, BK_OPERATIONS, json_array_get(l->ended, 0));
            json_array_remove(l->ended, 0);
        }
        return;
    }
    struct bk_operation *o = MU_NEW(struct bk_operation);
    json_auto_t *policy = bk_policy(env, plug_get_text(record, OPERATION.app));
    *o = (struct bk_operation){.env = env,
                               .wake = bk_operations_wake,
                               .record = json_incref(record),
                               .facts = json_object()};
    o->ledger =
        policy != NULL
            ? json_incref(bk_ledger(env, plug_get_text(policy, POLICY.to), record))
            : NULL;
    bk_machine_init(&o->machine,
                    plug_has_text(record, OPERATION.kind, "move")      ? BK_MOVE
                    : plug_has_text(record, OPERATION.kind, "restore") ? BK_RESTORE
                    : plug_has_text(record, OPERATION.kind, "verify")  ? BK_TRIAL
                    : plug_has_text(record, OPERATION.kind, "delete")  ? BK_DELETION
                                                                       : BK_BY_FREEZE,
                    (uint32_t)plug_get_number(record, OPERATION.attempts));
    o->machine.is_fresh = is_fresh;
    mu_list_append(&l->operations, &o->link);
    l->operation_count++;
    bk_operations_wake(env);
}

json_t *bk_operations_list(const struct bk_env *env)
{
    json_t *all = json_copy(env->leader->ended);
    mu_list_each (struct bk_operation, o, &env->leader->operations, link) {
        show_state(o);
        json_array_append(all, o->record);
    }
    return all;
}

void bk_operations_drop(struct bk_env *env)
{
    struct bk_leader *l = env->leader;
    mu_list_each_safe (struct bk_operation, o, &l->operations, link) {
        free_operation(o);
    }
    json_array_clear(l->ended);
    json_decref(mu_steal(&l->watched));
    env->host->timer_cancel(env->host, mu_steal(&l->step_timer));
}

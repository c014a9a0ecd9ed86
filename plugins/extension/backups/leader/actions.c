/* See actions.h. */
#include "leader/actions.h"

#include <errno.h>

#include "apps/applying/owners.h"
#include "apps/compose_service.h"
#include "apps/retention.h"
#include "kit/alloc.h"
#include "kit/codec_channel.h"
#include "leader/coverage.h"
#include "leader/names.h"
#include "leader/origins.h"
#include "leader/series.h"
#include "leader/sizes.h"
#include "leader/trial.h"
#include "targets/targets.h"

#define FACT(o, name) plug_get((o)->facts, FACTS.name)

static void answer_with(struct bk_operation *o, enum bk_answer answer)
{
    bk_machine_answer(&o->machine, answer);
    o->wake(o->env);
}

MU_PRINTF(2, 3) static void fail_action(struct bk_operation *o, const char *fmt, ...)
{
    char text[1500];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    if (!o->machine.is_ending) {
        plug_set(o->facts, *o->machine.at == BK_PRUNE ? FACTS.pruning : FACTS.reason,
                 bk_string(text));
    }
    answer_with(o, BK_FAILED);
}

/* ---- the beginning of an attempt ---- */

json_t *bk_home_of(const struct bk_operation *o, const json_t *homes)
{
    /* A backup or a trial that has waited behind a move follows the data. */
    for (size_t i = 0; o->machine.plan <= BK_TRIAL && i < json_array_size(homes); i++) {
        if (plug_get_number(json_array_get(homes, i), HOME.number) ==
            plug_get_number(o->record, OPERATION.number)) {
            return json_array_get(homes, i);
        }
    }
    return bk_find(homes, HOME.id, plug_get_text(o->record, OPERATION.instance));
}

/* A move takes all volumes of the home. The others leave out those that were dropped. */
static json_t *choose_volumes(const struct bk_operation *o, const json_t *home)
{
    const json_t *made = plug_get(home, HOME.volumes);
    if (o->machine.plan == BK_MOVE) {
        return json_deep_copy(made);
    }
    struct mu_app *app = bk_app(o->env, plug_get_text(o->record, OPERATION.app));
    json_t *volumes = json_array();
    for (size_t i = 0; app != NULL && i < app->disk_count; i++) {
        const struct mu_persistent_volume *d = &app->disks[i];
        json_array_append_new(
            volumes, o->machine.plan < BK_TRIAL
                         ? json_deep_copy(bk_find(made, VOLUME.name, d->container_path))
                         : json_pack("{s:s,s:I,s:s}", VOLUME.name.key, d->container_path,
                                     VOLUME.sizeMilli.key, (json_int_t)d->size_milli,
                                     VOLUME.diskRoot.key, ""));
    }
    mu_app_unref(app);
    return volumes;
}

static int
check_source(const struct bk_operation *o, const json_t *home, struct mu_error *err)
{
    enum bk_plan plan = o->machine.plan;
    const char *host = plug_get_text(home, HOME.host);
    struct plug_retention kept;
    if (plan == BK_TRIAL || plan == BK_DELETION ||
        (plan == BK_RESTORE && (home == NULL || plug_get_flag(home, HOME.lost)))) {
        return 0;
    }
    if (plug_get_flag(home, HOME.lost)) {
        return mu_fail(err, MU_E_CONFLICT, "the volumes on %s are lost", host);
    }
    if (plan < BK_TRIAL && plug_get_flag(home, HOME.twin)) {
        return mu_fail(err, MU_E_CONFLICT,
                       "two instances have the same number, so their backups would mix. "
                       "Restart the app, or delete an idle volume of it");
    }
    plug_retention_of(o->env->core, plug_get_text(home, HOME.agent), host, &kept);
    json_auto_t *agents = kept.is_known ? NULL : bk_agents(o->env, NULL);
    if (bk_find(agents, AGENT.host, host) != NULL) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "%s has a new agent, and the instance may still run under the old "
            "one. Repeat the command in 90 seconds. If 'muster node list' shows "
            "the old agent too, remove it first",
            host);
    }
    if (!kept.is_known) {
        return mu_fail(err, MU_E_CONFLICT,
                       "%s is not connected, and the instance may still run there. If "
                       "the host is lost for good, run 'muster node remove %s'",
                       host, host);
    }
    if (plan >= BK_RESTORE && kept.ms == 0) {
        return mu_fail(err, MU_E_CONFLICT, "the present data would be destroyed. %s",
                       kept.why_not);
    }
    /* An instance that cannot start after a switch must be able to leave again. The copy
     * fails if the agent has not made the volumes. */
    bool is_stranded = plan == BK_MOVE && plug_get_flag(home, HOME.restoring) &&
                       json_array_size(plug_get(home, HOME.volumes)) > 0;
    return plan == BK_RESTORE || plug_get_flag(home, HOME.made) || is_stranded
               ? 0
               : mu_fail(err, MU_E_CONFLICT, "the volumes on %s are not ready yet", host);
}

static json_t *open_repository(const struct bk_operation *o, struct mu_error *err)
{
    if (o->ledger == NULL) {
        (void)mu_fail(err, MU_E_NOT_FOUND, "the app has no field 'backup' any more");
        return NULL;
    }
    return bk_target_repository(o->env, plug_get_text(FACT(o, policy), POLICY.to),
                                plug_get_text(o->ledger, LEDGER.repository), err);
}

/* The role may have moved while the backup waited. false: it needs a holder, and there is
 * none. */
static bool turn_to_holder(struct bk_operation *o, const json_t *homes)
{
    if (o->machine.plan >= BK_TRIAL ||
        !bk_series_is_shared(o->env, plug_get_text(o->record, OPERATION.app))) {
        return true;
    }
    const json_t *holder = bk_series_holder(o->env, homes);
    if (holder != NULL) {
        plug_set(o->record, OPERATION.number, plug_share(holder, HOME.number));
    }
    return holder != NULL;
}

static void begin_attempt(struct bk_operation *o, const json_t *homes)
{
    struct bk_machine *m = &o->machine;
    struct mu_error err;
    bool has_source = turn_to_holder(o, homes);
    json_t *home = bk_home_of(o, homes), *r = o->record;
    bool has_origin = !plug_has_text(r, OPERATION.of, "");
    json_t *policy = has_origin ? bk_origin_policy(o->env, r)
                                : bk_policy(o->env, plug_get_text(r, OPERATION.app));
    json_decref(o->ledger);
    o->ledger = has_origin ? json_incref(bk_origin_ledger(o->env, r))
                : policy != NULL
                    ? json_incref(bk_ledger(o->env, plug_get_text(policy, POLICY.to), r))
                    : NULL;
    /* A ledger of 0.6.0 does not say which backup was judged last. */
    if (o->ledger != NULL && plug_get(o->ledger, LEDGER.judged) == NULL) {
        const json_t *newest = json_array_get(plug_get(o->ledger, LEDGER.backups), 0);
        plug_set(o->ledger, LEDGER.judged,
                 json_integer(plug_get_number(newest, BACKUP.time)));
    }
    if (m->plan < BK_TRIAL) {
        m->plan = plug_has_text(policy, POLICY.method, "stop")      ? BK_BY_STOP
                  : plug_has_text(policy, POLICY.method, "command") ? BK_BY_COMMAND
                                                                    : BK_BY_FREEZE;
        m->max_pause_ms =
            (uint64_t)plug_get_number(policy, POLICY.maxPauseSeconds) * 1000;
    }
    json_decref(o->facts);
    o->facts = json_pack("{s:o*,s:O*,s:o*,s:o,s:I}", FACTS.policy.key, policy,
                         FACTS.home.key, home, FACTS.volumes.key, choose_volumes(o, home),
                         FACTS.ticket.key, bk_new_id(o->env), FACTS.began.key,
                         (json_int_t)o->env->host->wall_ms(o->env->host));
    plug_set(r, OPERATION.attempts, json_integer(m->attempts));
    plug_set(r, OPERATION.work, bk_new_id(o->env));
    plug_set(r, OPERATION.instance, plug_share(home, HOME.id));
    plug_set(r, OPERATION.source, plug_share(home, HOME.agent));
    plug_set(r, OPERATION.from, plug_share(home, HOME.host));
    plug_set(r, OPERATION.target, plug_share(r, OPERATION.node));
    plug_set(r, OPERATION.earlier, NULL);
    plug_set(r, OPERATION.remark, NULL);
    /* Without its target, a backup would pause the app for nothing. */
    json_auto_t *repository = m->plan != BK_MOVE ? open_repository(o, &err) : json_null();
    if (!has_source) {
        fail_action(o, "no instance is known to hold the role. See 'muster app why %s'",
                    plug_get_text(r, OPERATION.app));
    } else if (repository == NULL || check_source(o, home, &err) < 0 ||
               (m->plan == BK_MOVE &&
                bk_coverage_check_move(o->env, r, FACT(o, volumes), &err) < 0)) {
        fail_action(o, "%s", err.text);
    } else if (m->plan < BK_MOVE && !bk_coverage_has_data(FACT(o, volumes))) {
        fail_action(o,
                    "the instance has no volume for data, and a backup holds no path of "
                    "the host. Move the data into a named volume, or remove 'backup'");
    } else if (m->plan == BK_BY_COMMAND && plug_has_text(home, HOME.task, "")) {
        fail_action(o, "the method 'command' needs a running instance");
    } else {
        answer_with(o, BK_SUCCEEDED);
    }
}

/* ---- the store and the app scheduler ---- */

static void *await_call(struct bk_operation *o)
{
    o->awaited = MU_NEW(struct bk_operation *);
    *o->awaited = o;
    return o->awaited;
}

/* NULL: nobody waits for this answer. */
static struct bk_operation *take_caller(struct bk_operation **awaited)
{
    struct bk_operation *o = awaited != NULL ? *awaited : NULL;
    free(awaited);
    if (o != NULL) {
        o->awaited = NULL;
    }
    return o;
}

static void answer_status(struct bk_operation *o, int status, const char *text)
{
    if (status == MU_E_NOT_LEADER || status == MU_E_UNAVAILABLE ||
        status == MU_E_UNKNOWN_OUTCOME || status == MU_E_FENCED) {
        answer_with(o, BK_UNSURE);
    } else if (status < 0) {
        fail_action(o, "%s", text != NULL ? text : mu_strerror(status));
    } else {
        answer_with(o, BK_SUCCEEDED);
    }
}

static void on_operation_stored(void *arg, int status, const char *text)
{
    struct bk_operation *o = take_caller(arg);
    if (o != NULL) {
        answer_status(o, status, text);
    }
}

static void store_operation(struct bk_operation *o, const json_t *homes)
{
    if (FACT(o, kept) != NULL && !o->machine.is_returning) {
        /* The scheduler draws the id of the new home. It is none of these. */
        json_t *earlier = json_object();
        for (size_t i = 0; i < json_array_size(homes); i++) {
            json_object_set_new(earlier, plug_get_text(json_array_get(homes, i), HOME.id),
                                json_true());
        }
        plug_set(o->record, OPERATION.earlier, earlier);
    }
    bk_record_store(o->env, BK_OPERATIONS, o->record, on_operation_stored, await_call(o));
}

static void call_off(struct bk_operation *o, const json_t *homes)
{
    if (plug_has_text(o->record, OPERATION.cancelled, "")) {
        mu_auto_free char *cause = bk_start_cause(&o->start, o->record);
        plug_set(o->record, OPERATION.cancelled, bk_string(cause));
    }
    store_operation(o, homes);
}

static void on_end_stored(void *arg, int status, const char *text)
{
    struct bk_operation *o = take_caller(arg);
    if (o != NULL && status == 0) {
        o->is_end_stored = true;
        o->wake(o->env);
    } else if (o != NULL) {
        /* This wakes nobody, so the next regular look tries again. */
        plug_set(o->facts, FACTS.note,
                 json_sprintf("its result cannot be stored: %s",
                              text != NULL ? text : mu_strerror(status)));
    }
}

void bk_action_store_end(struct bk_operation *o)
{
    bk_record_store(o->env, BK_OPERATIONS, o->end, on_end_stored, await_call(o));
}

static void set_target(struct bk_operation *o, const json_t *agent)
{
    plug_set(o->record, OPERATION.target, plug_share(agent, AGENT.id));
    plug_set(o->record, OPERATION.to, plug_share(agent, AGENT.host));
    plug_set(o->facts, FACTS.peer, plug_share(agent, AGENT.peer));
}

/* The instance could not move, but a trial needs less. Prefer another host with the most
 * disk. */
static void place_trial(struct bk_operation *o)
{
    json_auto_t *agents =
        bk_agents(o->env, json_string_value(plug_get(o->record, OPERATION.node)));
    const json_t *own = bk_find(agents, AGENT.id,
                                plug_get_text(o->record, OPERATION.source)),
                 *best = own;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *a = json_array_get(agents, i);
        if (a != own && plug_get_flag(a, AGENT.open) &&
            (own == NULL ||
             plug_has_text(a, AGENT.version, plug_get_text(own, AGENT.version))) &&
            (best == own || plug_get_number(a, AGENT.freeMilli) >
                                plug_get_number(best, AGENT.freeMilli))) {
            best = a;
        }
    }
    set_target(o, best);
    answer_status(o, best != NULL ? 0 : MU_E_CONFLICT, "no host takes tasks");
}

static void place_deletion(struct bk_operation *o)
{
    json_auto_t *agents = bk_agents(o->env, NULL);
    const json_t *agent =
        bk_origin_agent(o->env, plug_get_text(o->record, OPERATION.app), agents);
    set_target(o, agent);
    answer_status(o, agent != NULL ? 0 : MU_E_CONFLICT, "no host takes tasks");
}

static void take_place(struct bk_operation *o, const struct mu_command_result *result)
{
    json_auto_t *agents = bk_agents(o->env, result->agent_id);
    bool is_first = FACT(o, peer) == NULL;
    set_target(o, json_array_get(agents, 0));
    for (size_t i = 0; is_first && i < json_array_size(FACT(o, volumes)); i++) {
        json_t *v = json_array_get(FACT(o, volumes), i);
        const char *root =
            mu_pairs_get(result->disk_roots, plug_get_text(v, VOLUME.name));
        if (root == NULL) {
            fail_action(o, "the volume '%s' would stay behind",
                        plug_get_text(v, VOLUME.name));
            return;
        }
        plug_set(v, VOLUME.diskRoot, json_string(root));
    }
    answer_status(o, json_array_size(agents) > 0 ? 0 : MU_E_CONFLICT,
                  "the chosen host is not connected");
}

static void on_command_done(void *arg, const struct mu_command_result *result)
{
    struct bk_operation *o = take_caller(arg);
    if (o == NULL) {
        return;
    }
    if (*o->machine.at == BK_PLACE && result->status == 0) {
        take_place(o, result);
    } else if (*o->machine.at == BK_FETCH && result->status == -EINPROGRESS) {
        /* This wakes nobody, so the next regular look asks again. */
        plug_set(o->facts, FACTS.note, bk_string(result->text));
        bk_machine_answer(&o->machine, BK_NOT_YET);
    } else if (o->machine.plan == BK_TRIAL) {
        place_trial(o);
    } else {
        answer_status(o, result->status, result->text);
    }
}

static void add_kept(const struct bk_operation *o, struct mu_strings *ids)
{
    for (size_t i = 0; i < json_array_size(FACT(o, volumes)); i++) {
        const json_t *v = json_array_get(FACT(o, volumes), i);
        const char *kept = plug_text(FACT(o, kept), plug_get_text(v, VOLUME.name));
        if (kept[0] != '\0') {
            mu_strings_add(ids, plug_get_text(v, VOLUME.name));
            mu_strings_add(ids, kept);
            mu_strings_add(ids, plug_get_text(v, VOLUME.diskRoot));
        }
    }
}

static void submit_command(struct bk_operation *o, enum bk_action action)
{
    const json_t *r = o->record;
    const char *home = o->machine.is_returning ? plug_get_text(o->start.home, HOME.id)
                                               : plug_get_text(r, OPERATION.instance);
    struct mu_command_request c = {.struct_size = sizeof(c),
                                   .force = plug_get_flag(r, OPERATION.force),
                                   .create_only = o->machine.plan != BK_RESTORE};
    struct mu_strings ids = {0};
    struct mu_error err;
    mu_strings_add(&ids, plug_get_text(r, OPERATION.app));
    if (action == BK_PLACE || action == BK_FETCH) {
        c.type = MU_CMD_HOME_PLACE;
        c.hold_ms = action == BK_FETCH ? BK_HOLD_MS : 0;
        mu_strings_add(&ids, plug_get_text(r, OPERATION.target));
        mu_strings_add(&ids, home);
    } else if (action == BK_RETURN) {
        c.type = MU_CMD_VOLUME_RESTORE;
        c.quiet = o->machine.quiet;
        mu_strings_add(&ids, plug_get_text(r, OPERATION.source));
        mu_strings_add(&ids, plug_get_text(r, OPERATION.from));
        mu_strings_add(&ids, home);
        mu_strings_add(&ids, plug_get_text(r, OPERATION.instance));
    } else if (action == BK_SWITCH) {
        c.type = MU_CMD_VOLUME_RESTORE;
        c.quiet = o->machine.quiet;
        c.principal = json_string_value(plug_get(r, OPERATION.user));
        mu_strings_add(&ids, plug_get_text(r, OPERATION.target));
        mu_strings_add(&ids, plug_get_text(r, OPERATION.to));
        mu_strings_add(&ids, home);
        add_kept(o, &ids);
    } else {
        mu_auto_free char *why =
            mu_xasprintf("the %s of its volumes", plug_get_text(r, OPERATION.kind));
        c.type = MU_CMD_HOME_HOLD;
        c.hold_ms = action == BK_RELEASE ? 0 : BK_HOLD_MS;
        mu_strings_add(&ids, home);
        mu_strings_add(&ids, plug_get_text(r, OPERATION.id));
        mu_strings_add(&ids, why);
        if (o->machine.plan == BK_MOVE) {
            mu_strings_add(&ids, "planned");
        }
    }
    c.ids = (const char *const *)ids.v;
    c.id_count = ids.count;
    void *arg = action != BK_RENEW ? await_call(o) : NULL;
    /* An app that has never run has nothing to hold. */
    bool is_needed = c.type != MU_CMD_HOME_HOLD || home[0] != '\0';
    int rc = is_needed
                 ? o->env->core->submit(o->env->core, &c, on_command_done, arg, &err)
                 : 0;
    if (rc < 0 || !is_needed) {
        on_command_done(arg, &(struct mu_command_result){.status = rc, .text = err.text});
    }
    mu_strings_release(&ids);
}

/* The app may have got a volume since the restore began. */
static void switch_to_restored(struct bk_operation *o, const json_t *homes)
{
    const char *emptied = bk_coverage_emptied(bk_home_of(o, homes), FACT(o, kept));
    if (emptied != NULL && !plug_get_flag(o->record, OPERATION.emptyRest)) {
        fail_action(o, "the instance has got the volume '%s' meanwhile. Try again",
                    emptied);
    } else {
        submit_command(o, BK_SWITCH);
    }
}

/* ---- steps on agents ---- */

/* Return the name of a volume that the object lacks, or NULL. */
static const char *missing_volume(const struct bk_operation *o, const json_t *by_name)
{
    for (size_t i = 0; i < json_array_size(FACT(o, volumes)); i++) {
        const char *name =
            plug_get_text(json_array_get(FACT(o, volumes), i), VOLUME.name);
        if (plug_text(by_name, name)[0] == '\0') {
            return name;
        }
    }
    return NULL;
}

static void take_upload(struct bk_operation *o, const json_t *line)
{
    bk_sizes_judge(o->ledger, line, plug_get_flag(o->record, OPERATION.acceptSize));
    mu_auto_free char *problem =
        bk_sizes_problem(o->ledger, plug_get_text(o->record, OPERATION.app));
    if (problem != NULL) {
        bk_remark(o->record, "%s", problem);
    }
    bk_coverage_remark_gaps(o->env, o->record);
}

/* Decide what a restore takes over from the instance, and answer. */
static void take_download(struct bk_operation *o, const json_t *line)
{
    struct mu_error err;
    json_auto_t *homes = bk_homes(o->env, plug_get_text(o->record, OPERATION.app));
    if (homes == NULL) {
        answer_with(o, BK_UNSURE);
        return;
    }
    bool has_parts = plug_get(o->record, OPERATION.parts) != NULL;
    if (has_parts && plug_get(line, RESULT.parts) == NULL) {
        fail_action(o,
                    "the volumes have other names than in the backup, which %s cannot "
                    "restore. Upgrade that host",
                    plug_get_text(o->record, OPERATION.to));
        return;
    }
    if (!has_parts && !plug_has_text(o->record, OPERATION.of, "") &&
        json_object_size(plug_get(line, RESULT.directories)) == 0) {
        fail_action(o,
                    "the backup has none of this app's volumes. Give them the names that "
                    "they have in %s",
                    plug_get_text(o->record, OPERATION.of));
        return;
    }
    /* An agent of 0.3.0 does not tell whether the backup is a dump. */
    const char *dump = plug_get(line, RESULT.dump) != NULL
                           ? plug_get_text(line, RESULT.dump)
                           : plug_get_text(FACT(o, policy), POLICY.path);
    const struct bk_restore r = {o->record, bk_home_of(o, homes), FACT(o, volumes), line,
                                 dump};
    json_t *carried = bk_coverage_plan_restore(o->env, &r, &err);
    plug_set(o->facts, FACTS.carried, carried);
    o->machine.carries = json_array_size(carried) > 0;
    answer_status(o, carried != NULL ? 0 : MU_E_CONFLICT, err.text);
}

/* Only in a Compose project does a name mean the same volume in every app. */
static void note_saved_volumes(struct bk_operation *o, const json_t *upload)
{
    struct mu_app *app = bk_app(o->env, plug_get_text(o->record, OPERATION.app));
    bool is_of_compose =
        app != NULL && (plug_is_compose_service(app) || plug_only_owns_volumes(app));
    plug_set(o->ledger, LEDGER.volumes,
             is_of_compose ? plug_share(upload, RESULT.volumes) : NULL);
    plug_set(o->ledger, LEDGER.sources,
             is_of_compose ? bk_names_of_project(o->env, app->id) : NULL);
    mu_app_unref(app);
}

static void take_results(struct bk_operation *o, const json_t *line)
{
    enum bk_action action = *o->machine.at;
    if (action == BK_UPLOAD && o->ledger != NULL) {
        note_saved_volumes(o, line);
    }
    if (action == BK_COMPARE &&
        !plug_has_text(line, RESULT.stamp, plug_get_text(o->record, OPERATION.stamp))) {
        fail_action(o, "something has written to its new volumes");
        return;
    }
    if (action == BK_COPY_FROZEN) {
        o->machine.pause_ms = (uint64_t)plug_get_number(line, RESULT.pauseMs);
    } else if (action == BK_UPLOAD || action == BK_DOWNLOAD) {
        plug_set(o->record, OPERATION.backup,
                 json_string(plug_get_text(line, RESULT.snapshot)));
        plug_set(o->record, OPERATION.bytes, plug_share(line, RESULT.bytes));
        plug_set(o->facts, FACTS.directories, plug_share(line, RESULT.directories));
    } else if (action == BK_ADOPT) {
        const char *missing = missing_volume(o, plug_get(line, RESULT.kept));
        if (missing != NULL && o->machine.plan == BK_MOVE) {
            fail_action(o, "the volume '%s' has not arrived", missing);
            return;
        }
        plug_set(o->facts, FACTS.kept, plug_share(line, RESULT.kept));
        plug_set(o->record, OPERATION.stamp, plug_share(line, RESULT.stamp));
    }
    if (plug_get(line, RESULT.warning) != NULL) {
        bk_remark(o->record, "%s", plug_get_text(line, RESULT.warning));
    }
    if (action == BK_UPLOAD) {
        take_upload(o, line);
    } else if (action == BK_DOWNLOAD && plug_has_text(o->record, OPERATION.named, "") &&
               bk_sizes_have_shrunk(o->ledger)) {
        bk_remark(o->record,
                  "this backup has shrunk to nearly nothing, and 'muster volume backups "
                  "%s' lists earlier ones",
                  plug_get_text(o->record, OPERATION.app));
    }
    if (action == BK_DOWNLOAD && o->machine.plan == BK_RESTORE) {
        take_download(o, line);
    } else {
        answer_with(o, BK_SUCCEEDED);
    }
}

/* A step that has failed may have deleted backups too. */
static void take_list(json_t *ledger, const json_t *line)
{
    if (json_is_array(plug_get(line, RESULT.snapshots))) {
        plug_set(ledger, LEDGER.backups, plug_share(line, RESULT.snapshots));
    }
}

static void on_step_line(void *arg, const json_t *line, bool is_last)
{
    struct bk_operation *o = arg;
    if (is_last && o->ledger != NULL) {
        take_list(o->ledger, line);
    }
    if (is_last && plug_get_flag(line, RESULT.ok)) {
        take_results(o, line);
    } else if (is_last && o->machine.carries && *o->machine.at < BK_RECEIVE) {
        /* A damaged volume or a full disk must not bar every restore. */
        fail_action(o,
                    "%s cannot copy the data that the backup lacks (--empty-rest "
                    "restores without it): %s",
                    plug_get_text(o->record, OPERATION.from),
                    plug_get_text(line, RESULT.reason));
    } else if (is_last) {
        fail_action(o, "%s: %s",
                    plug_get_text(o->record, *o->machine.at >= BK_RECEIVE
                                                 ? OPERATION.to
                                                 : OPERATION.from),
                    plug_get_text(line, RESULT.reason));
    } else if (!plug_has_text(line, RESULT.note, "")) {
        plug_set(o->facts, FACTS.note, plug_share(line, RESULT.note));
        if (!plug_has_text(line, RESULT.state, "")) {
            plug_set(o->facts, FACTS.paused,
                     json_boolean(plug_has_text(line, RESULT.state, "paused")));
        }
    }
}

/* The agent prunes by itself if it finds the target full. */
static json_t *order_of_upload(const json_t *policy, const json_t *ledger)
{
    json_t *order = json_pack("{s:s}", ORDER.step.key, "upload");
    plug_set(order, ORDER.accepted, plug_share(ledger, LEDGER.accepted));
    plug_set(order, ORDER.keep, plug_share(policy, POLICY.keep));
    plug_set(order, ORDER.spare, plug_share(ledger, LEDGER.proven));
    plug_set(order, ORDER.scope, json_integer(bk_sizes_scope(ledger)));
    plug_set(order, ORDER.judged, plug_share(ledger, LEDGER.judged));
    return order;
}

static json_t *order_of_step(const struct bk_operation *o, enum bk_action action)
{
    const json_t *policy = FACT(o, policy), *r = o->record;
    json_int_t limit_ms = (json_int_t)o->machine.max_pause_ms;
    if (action == BK_DUMP) {
        return json_pack("{s:s,s:s,s:s,s:I}", ORDER.step.key, "dump", ORDER.task.key,
                         plug_get_text(FACT(o, home), HOME.task), ORDER.cmd.key,
                         plug_get_text(policy, POLICY.cmd), ORDER.limitMs.key, limit_ms);
    }
    if (action == BK_PRUNE) {
        return json_pack("{s:s,s:o*,s:o*}", ORDER.step.key, "forget", ORDER.keep.key,
                         plug_share(policy, POLICY.keep), ORDER.spare.key,
                         plug_share(o->ledger, LEDGER.proven));
    }
    if (action == BK_DELETE) {
        return json_pack("{s:s,s:s,s:o*,s:o*,s:b}", ORDER.step.key, "delete",
                         ORDER.snapshot.key, plug_get_text(r, OPERATION.named),
                         ORDER.spare.key, plug_share(o->ledger, LEDGER.proven),
                         ORDER.shrunk.key, plug_share(o->ledger, LEDGER.shrunk),
                         ORDER.force.key, plug_get_flag(r, OPERATION.force));
    }
    if (action == BK_RECEIVE) {
        return json_pack("{s:s,s:O}", ORDER.step.key, "receive", ORDER.ticket.key,
                         FACT(o, ticket));
    }
    if (action == BK_DOWNLOAD) {
        return json_pack("{s:s,s:o*,s:s,s:s}", ORDER.step.key, "download",
                         ORDER.parts.key, plug_share(r, OPERATION.parts), ORDER.dump.key,
                         plug_get_text(policy, POLICY.path), ORDER.snapshot.key,
                         plug_has_text(r, OPERATION.backup, "")
                             ? "latest"
                             : plug_get_text(r, OPERATION.backup));
    }
    if (action == BK_ADOPT) {
        return json_pack("{s:s,s:b,s:s,s:s}", ORDER.step.key, "adopt", ORDER.stamps.key,
                         o->machine.plan == BK_MOVE, ORDER.app.key,
                         plug_get_text(r, OPERATION.app), ORDER.home.key,
                         plug_get_text(r, OPERATION.instance));
    }
    if (action == BK_COMPARE) {
        return json_pack("{s:s}", ORDER.step.key, "stamp");
    }
    if (action == BK_UPLOAD) {
        return order_of_upload(policy, o->ledger);
    }
    if (action > BK_UPLOAD) {
        return json_pack("{s:s}", ORDER.step.key, "clean");
    }
    if (o->machine.carries) {
        return json_pack("{s:s,s:b}", ORDER.step.key, "carry", ORDER.last.key,
                         action != BK_COPY);
    }
    json_t *order =
        json_pack("{s:s,s:b}", ORDER.step.key, "copy", ORDER.last.key, action != BK_COPY);
    if (action == BK_COPY_FROZEN) {
        plug_set(order, ORDER.freezeMs, json_integer(limit_ms));
    } else if (action == BK_COPY_DUMP) {
        plug_set(order, ORDER.path, plug_share(policy, POLICY.path));
    } else if (o->machine.plan == BK_MOVE) {
        plug_set(FACT(o, peer), PEER.ticket, plug_share(o->facts, FACTS.ticket));
        plug_set(order, ORDER.peer, plug_share(o->facts, FACTS.peer));
    }
    return order;
}

static void send_step(struct bk_operation *o, enum bk_action action)
{
    const json_t *r = o->record;
    struct mu_error err;
    enum bk_plan plan = o->machine.plan;
    if (plug_has_text(r, OPERATION.work, "") ||
        (action == BK_CLEAN_SOURCE && plan >= BK_TRIAL && plan != BK_MOVE)) {
        answer_with(o, BK_SUCCEEDED);
        return;
    }
    json_auto_t *order = order_of_step(o, action);
    int64_t check_s = plug_get_number(plug_get(FACT(o, policy), POLICY.verify),
                                      VERIFY.timeLimitSeconds);
    plug_set(order, ORDER.work, plug_share(r, OPERATION.work));
    json_t *volumes =
        plug_has_text(order, ORDER.step, "carry") ? FACT(o, carried) : FACT(o, volumes);
    plug_set(order, ORDER.volumes,
             action == BK_COMPARE ? plug_share(o->start.home, HOME.volumes)
                                  : json_incref(volumes));
    plug_set(order, ORDER.keepSeconds,
             json_integer(2 * BK_PATIENCE_MS / 1000 + (plan == BK_TRIAL ? check_s : 0)));
    if ((action == BK_UPLOAD || action == BK_PRUNE || action == BK_DOWNLOAD ||
         action == BK_DELETE) &&
        json_object_set_new(order, ORDER.repository.key, open_repository(o, &err)) < 0) {
        fail_action(o, "%s", err.text);
        return;
    }
    bool is_target = action >= BK_RECEIVE;
    /* An agent sends a line at least every 10 seconds. */
    const struct plug_order request = {
        .agent_id = plug_get_text(r, is_target ? OPERATION.target : OPERATION.source),
        .path = "/muster/volume-steps",
        .body = order,
        .unsupported = "the agent cannot copy volumes: it lacks the extension backups",
        .silence_ms = 60000};
    o->channel = plug_channel_open(o->env->host, o->env->core, &request, on_step_line, o);
    if (o->channel == NULL) {
        fail_action(o, "%s is not connected",
                    plug_get_text(r, is_target ? OPERATION.to : OPERATION.from));
    }
}

/* ---- the app's own check ---- */

static void on_checked(void *arg, const char *failure)
{
    struct bk_operation *o = arg;
    o->trial = NULL;
    answer_status(o, failure != NULL ? MU_E_INVALID : 0, failure);
}

static void run_check(struct bk_operation *o)
{
    const json_t *verify = plug_get(FACT(o, policy), POLICY.verify);
    struct mu_error err = {.text = "the app was deleted"};
    if (plug_has_text(verify, VERIFY.cmd, "")) {
        answer_with(o, BK_SUCCEEDED);
        return;
    }
    const struct bk_trial_order order = {
        .app = bk_app(o->env, plug_get_text(o->record, OPERATION.app)),
        .agent_id = plug_get_text(o->record, OPERATION.target),
        .host = plug_get_text(o->record, OPERATION.to),
        .directories = FACT(o, directories),
        .cmd = plug_get_text(verify, VERIFY.cmd),
        .limit_ms = (uint64_t)plug_get_number(verify, VERIFY.timeLimitSeconds) * 1000};
    o->trial =
        order.app != NULL ? bk_trial_begin(o->env, &order, on_checked, o, &err) : NULL;
    mu_app_unref(order.app);
    plug_set(o->facts, FACTS.checked, json_boolean(o->trial != NULL));
    if (o->trial == NULL) {
        fail_action(o, "%s", err.text);
    }
}

void bk_action_drop(struct bk_operation *o)
{
    plug_channel_close(mu_steal(&o->channel));
    bk_trial_cancel(mu_steal(&o->trial));
    if (o->awaited != NULL) {
        *o->awaited = NULL;
        o->awaited = NULL;
    }
    plug_set(o->facts, FACTS.note, NULL);
    plug_set(o->facts, FACTS.paused, NULL);
}

void bk_action_do(struct bk_operation *o, enum bk_action action, const json_t *homes)
{
    if (action != BK_RENEW) {
        bk_action_drop(o);
    }
    if (action == BK_BEGIN) {
        begin_attempt(o, homes);
    } else if (action == BK_STORE) {
        store_operation(o, homes);
    } else if (action == BK_CALL_OFF) {
        call_off(o, homes);
    } else if (action == BK_COMPARE &&
               json_array_size(plug_get(o->start.home, HOME.volumes)) == 0) {
        /* The new home has found no room, so no task can have seen the data. */
        answer_with(o, BK_SUCCEEDED);
    } else if (action == BK_PLACE && o->machine.plan == BK_DELETION) {
        place_deletion(o);
    } else if (action == BK_CHECK) {
        run_check(o);
    } else if (action == BK_SWITCH && o->machine.plan == BK_RESTORE) {
        switch_to_restored(o, homes);
    } else if (action <= BK_SWITCH) {
        submit_command(o, action);
    } else {
        send_step(o, action);
    }
}

/* See driver.h. */
#include "driver.h"

#include <stdio.h>
#include <string.h>

#include <muster/locked/api.h>

#include <muster/notices.h>

#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/list.h"
#include "base/log_fields.h"
#include "base/map.h"
#include "base/vec.h"
#include "launch/network.h"
#include "once.h"
#include "records/job_json.h"
#include "resolve.h"

/* Scheduled runs wait this long for a new leader's releases. They must not depend on the
 * store of the plugins for ever. */
#define RELEASES_WAIT_MS 60000u

struct link_input {
    uint32_t type; /* enum jobs_event_type */
    struct mu_msg msg;
};

/* A command that has not been answered. */
struct open_command {
    struct mu_list node;
    uint64_t token;
    job_result_cb cb;
    void *arg;
};

struct job_watch {
    struct jobs_driver *driver;
    struct mu_list node;
    job_run_cb cb; /* NULL: unwatched during tell_watches() */
    void *arg;
};

struct jobs_driver {
    const struct mu_flags *flags;
    const struct mu_framework_core *core;
    const struct mu_host *host;
    struct jobs_machine *machine; /* NULL: not started */
    struct cron_zones *zones;
    struct launch_network network;
    struct resolve_cache cache; /* empty between two steps */
    MU_VEC(struct link_input) inputs;
    size_t inputs_done;          /* these are released */
    struct jobs_effects effects; /* not carried out yet */
    struct mu_list commands, watches;
    struct mu_timer *turn, *deadline;
    uint64_t last_token;
    uint64_t leads_since_ms;
    uint64_t reign; /* how many leaderships have ended */
    size_t telling; /* running calls of tell_watches() */
    bool is_leading;
    /* The store has a record of a newer format, so the machine never becomes ready. */
    bool is_store_newer, is_store_damaged;
    bool is_store_lost; /* it cannot be read at all, so the machine has stopped */
};

/* ---- effects ---- */

static void commit_records(struct jobs_driver *d, const struct jobs_effect *fx)
{
    struct mu_registry_op *ops = mu_xcalloc(fx->record_count + 1, sizeof(*ops));
    /* Each key is followed by its value. The buffer moves while it grows, so the pointers
     * are set afterwards. */
    MU_AUTO_BUF(bytes, SIZE_MAX / 2);
    for (size_t i = 0; i < fx->record_count; i++) {
        char key[JOBS_KEY_MAX];
        jobs_record_key(&fx->records[i], key);
        (void)mu_buf_append(&bytes, key, strlen(key) + 1);
        size_t before = bytes.len;
        if (!fx->records[i].remove) {
            jobs_record_encode(&bytes, &fx->records[i]);
        }
        ops[i].value_len = bytes.len - before;
    }
    const char *at = mu_buf_str(&bytes);
    for (size_t i = 0; i < fx->record_count; i++) {
        ops[i].key = at;
        at += strlen(at) + 1;
        ops[i].value = fx->records[i].remove ? NULL : at;
        at += ops[i].value_len;
    }
    d->core->commit(d->core, ops, fx->record_count, fx->token);
    free(ops);
}

static void answer_command(struct jobs_driver *d, const struct jobs_effect *fx)
{
    /* Most answers come in the order of the commands, so this search is short. */
    mu_list_each (struct open_command, c, &d->commands, node) {
        if (c->token == fx->token) {
            mu_list_remove(&c->node);
            c->cb(c->arg, &fx->result);
            free(c);
            return;
        }
    }
}

static void tell_watches(struct jobs_driver *d, const struct job_run_row *run)
{
    d->telling++;
    mu_list_each (struct job_watch, w, &d->watches, node) {
        if (w->cb != NULL) {
            w->cb(w->arg, run);
        }
    }
    if (--d->telling > 0) {
        return;
    }
    mu_list_each_safe (struct job_watch, w, &d->watches, node) {
        if (w->cb == NULL) {
            mu_list_remove(&w->node);
            free(w);
        }
    }
}

/* A job that fails every minute causes one alert, and a nightly one an alert each night.
 */
#define SAME_FAULT_MS (12 * 3600 * 1000)

struct earlier_run {
    const struct mu_app *task; /* of the job; valid until the next event */
    int64_t before_ms, finished_ms;
    bool has_failed, is_once;
};

static void note_earlier_run(void *arg, const struct job_run_row *run)
{
    struct earlier_run *e = arg;
    if (run->finished_ms < e->before_ms && run->finished_ms > e->finished_ms &&
        (run->state == JOB_RUN_SUCCESS ||
         (run->state == JOB_RUN_FAILED && run->cause != JOB_BY_HAND &&
          !run->is_stopped_by_user))) {
        e->finished_ms = run->finished_ms;
        e->has_failed = run->state == JOB_RUN_FAILED;
    }
}

static void note_failed_job(void *arg, const struct job_row *row)
{
    struct earlier_run *e = arg;
    e->is_once = row->job->is_once;
    e->task = row->job->task;
}

/* Releases, backups and people report the failures of the runs that they have started. */
static void tell_failure(struct jobs_driver *d, const struct job_run_row *run)
{
    struct earlier_run e = {.before_ms = run->finished_ms};
    char path[JOB_ID_MAX + 2];
    if (run->state != JOB_RUN_FAILED || run->cause == JOB_BY_RELEASE ||
        run->is_stopped_by_user ||
        jobs_view_job(d->machine, run->job_id, note_failed_job, &e) < 0 || e.is_once) {
        return;
    }
    (void)jobs_view_runs(d->machine, run->job_id, NULL, 10, note_earlier_run, &e);
    bool is_known = e.has_failed && run->finished_ms - e.finished_ms < SAME_FAULT_MS;
    job_path(run->job_id, path);
    /* The reason is left out, because it may quote the task. */
    bool is_service = plug_is_project_service(e.task);
    mu_auto_free char *text =
        mu_xasprintf("The run %s of the job %s has failed.", run->id,
                     is_service ? plug_app_title(e.task).s : run->job_id);
    mu_auto_free char *command =
        is_service ? mu_xstrdup(plug_app_command(e.task, "why", e.task->id).s)
                   : mu_xasprintf("muster job runs %s", run->job_id);
    const struct mu_notice n = {sizeof(n),
                                "job",
                                text,
                                path,
                                .command = command,
                                .is_urgent = run->cause != JOB_BY_HAND && !is_known};
    mu_notice_tell(d->host, &n);
}

/* Without may_act, another master may lead. Answers still go out, because they tell only
 * what is stored. */
static void carry_out(struct jobs_driver *d, const struct jobs_effect *fx, bool may_act)
{
    switch ((enum jobs_effect_type)fx->type) {
    case JOBS_FX_LOAD:
        if (may_act) {
            d->core->recover(d->core, fx->epoch);
        }
        break;
    case JOBS_FX_COMMIT:
        if (may_act) {
            commit_records(d, fx);
        }
        break;
    case JOBS_FX_SEND:
        if (may_act) {
            d->core->send(d->core, &fx->msg);
        }
        break;
    case JOBS_FX_ABDICATE:
        if (may_act) {
            d->core->abdicate(d->core);
        }
        break;
    case JOBS_FX_REPLY:
        answer_command(d, fx);
        break;
    case JOBS_FX_RUN:
        tell_failure(d, fx->result.run);
        tell_watches(d, fx->result.run);
        break;
    case JOBS_FX_LOG:
        log_line_send(d->host, fx->level, fx->text);
        break;
    }
}

static void on_deadline(void *arg);

/* Carry out the effects of the steps so far. */
static void settle_effects(struct jobs_driver *d)
{
    /* Callbacks can submit commands, whose effects belong to the next turn. */
    struct jobs_effects fx = d->effects;
    d->effects = (struct jobs_effects){0};
    uint64_t reign = d->reign;
    /* If this process was frozen since the step began, another master may lead by now. */
    bool is_lost = d->is_leading && fx.count > 0 && !d->core->may_act(d->core);
    for (size_t i = 0; i < fx.count; i++) {
        /* Any callback can end the leadership. */
        carry_out(d, &fx.v[i], d->is_leading && d->reign == reign && !is_lost);
    }
    jobs_effects_release(&fx);
    uint64_t at_ms = d->is_leading ? jobs_machine_deadline_ms(d->machine) : MU_NEVER_MS;
    host_timer_at(d->host, &d->deadline, at_ms, on_deadline, d);
    if (is_lost) {
        d->core->check_lease(d->core);
    }
}

/* ---- events ---- */

static void feed_machine(struct jobs_driver *d, struct jobs_event ev)
{
    ev.now = (struct mu_now){d->host->now_ms(d->host), d->host->wall_ms(d->host)};
    d->cache.awaits_releases = ev.now.mono_ms < d->leads_since_ms + RELEASES_WAIT_MS;
    jobs_machine_step(d->machine, &ev, &d->effects);
    resolve_cache_release(&d->cache);
}

static void step_machine(struct jobs_driver *d, struct jobs_event ev)
{
    feed_machine(d, ev);
    settle_effects(d);
}

static void on_deadline(void *arg)
{
    struct jobs_driver *d = arg;
    d->deadline = NULL;
    step_machine(d, (struct jobs_event){.type = JOBS_EV_TICK});
}

static void drop_inputs(struct jobs_driver *d)
{
    for (size_t i = d->inputs_done; i < d->inputs.count; i++) {
        mu_msg_release(&d->inputs.v[i].msg);
    }
    MU_VEC_RELEASE(&d->inputs);
    d->inputs_done = 0;
}

static void turn_later(struct jobs_driver *d);

static void keep_other_inputs(struct jobs_driver *d)
{
    size_t left = d->inputs.count - d->inputs_done;
    if (left == 0) {
        drop_inputs(d);
        return;
    }
    if (left <= d->inputs_done) {
        memcpy(d->inputs.v, d->inputs.v + d->inputs_done, left * sizeof(*d->inputs.v));
        d->inputs.count = left;
        d->inputs_done = 0;
    }
    turn_later(d);
}

static void on_turn(void *arg)
{
    struct jobs_driver *d = arg;
    d->turn = NULL;
    d->host->begin_work(d->host, "messages to the job scheduler");
    /* Only effects lead to new inputs, so the list stays as it is during this loop. */
    while (d->inputs_done < d->inputs.count) {
        struct link_input *in = &d->inputs.v[d->inputs_done++];
        if (in->msg.type == MU_MSG_UPDATE && in->msg.status_count > 0 &&
            mu_task_state_is_terminal(in->msg.statuses[0].state)) {
            const struct mu_notice n = {sizeof(n), "task", "", .ended = in->msg.statuses};
            mu_notice_tell(d->host, &n);
        }
        feed_machine(d, (struct jobs_event){.type = in->type, .msg = &in->msg});
        mu_msg_release(&in->msg);
        if (!d->host->has_time(d->host)) {
            break;
        }
    }
    keep_other_inputs(d);
    settle_effects(d);
}

static void turn_later(struct jobs_driver *d)
{
    if (d->turn == NULL) {
        d->turn = d->host->timer_start(d->host, 0, on_turn, d);
    }
}

void jobs_driver_connected(void *instance, bool is_connected)
{
    struct jobs_driver *d = instance;
    const struct link_input in = {.type = is_connected ? JOBS_EV_CONNECTED
                                                       : JOBS_EV_DISCONNECTED};
    MU_VEC_PUSH(&d->inputs, in);
    turn_later(d);
}

void jobs_driver_receive(void *instance, struct mu_msg *msg)
{
    struct jobs_driver *d = instance;
    struct link_input in = {.type = JOBS_EV_MESSAGE};
    mu_msg_move(&in.msg, msg);
    MU_VEC_PUSH(&d->inputs, in);
    turn_later(d);
}

static void on_network_changed(void *arg, const char *agent_id)
{
    struct jobs_driver *d = arg;
    (void)agent_id; /* the master offers all agents again */
    MU_VEC_PUSH(&d->inputs, ((struct link_input){.type = JOBS_EV_NETWORK_CHANGED}));
    turn_later(d);
}

static void watch_network(struct jobs_driver *d, bool is_on)
{
    struct launch_network *n = &d->network;
    if (is_on) {
        launch_network_find(n, d->host, &d->core->api(d->core)->core);
    }
    if (n->hosts != NULL) {
        n->hosts->watch(n->instance, is_on ? on_network_changed : NULL, d);
    }
}

void jobs_driver_lead(void *instance, uint64_t epoch)
{
    struct jobs_driver *d = instance;
    d->is_leading = true;
    d->leads_since_ms = d->host->now_ms(d->host);
    d->cache.last_good =
        d->host->find_interface(d->host, JOB_LAST_GOOD_INTERFACE, &d->cache.releases);
    watch_network(d, true);
    d->is_store_newer = d->is_store_damaged = false;
    step_machine(d, (struct jobs_event){.type = JOBS_EV_START, .epoch = epoch});
}

void jobs_driver_follow(void *instance)
{
    struct jobs_driver *d = instance;
    d->is_leading = d->is_store_lost = false;
    d->reign++;
    watch_network(d, false);
    drop_inputs(d);
    step_machine(d, (struct jobs_event){.type = JOBS_EV_STOP});
}

void jobs_driver_entry(void *instance, const char *key, const void *value, size_t len)
{
    struct jobs_driver *d = instance;
    struct jobs_record rec;
    struct mu_error err;
    int rc = jobs_record_decode(key, value, len, &rec, &err);
    if (rc == MU_E_UNSUPPORTED) {
        d->is_store_newer = true;
    } else if (rc < 0) {
        /* One damaged record must not keep all other jobs from running. */
        d->is_store_damaged = true;
        d->host->log(d->host, MU_ERROR, "job scheduler: registry entry left out",
                     "error=%s", err.text);
    } else {
        feed_machine(d, (struct jobs_event){.type = JOBS_EV_ENTRY, .record = &rec});
        jobs_record_release(&rec);
    }
}

void jobs_driver_recovered(void *instance, int status, const char *text)
{
    struct jobs_driver *d = instance;
    d->is_store_lost = status == MU_E_CORRUPT;
    /* With a part of the records, the machine could repeat runs or delete the rest. The
     * leadership goes on, because the apps need it. */
    if (status == 0 && d->is_store_newer) {
        d->host->log(d->host, MU_ERROR,
                     "job scheduler: a newer version has stored the jobs, so none runs "
                     "until that version leads",
                     NULL);
        return;
    }
    step_machine(d, (struct jobs_event){.type = JOBS_EV_LOADED,
                                        .status = status,
                                        .text = text,
                                        .is_damaged = d->is_store_damaged,
                                        .is_restored = d->core->is_restored(d->core)});
}

void jobs_driver_committed(void *instance, uint64_t token, int status, const char *text)
{
    step_machine(instance, (struct jobs_event){.type = JOBS_EV_COMMITTED,
                                               .token = token,
                                               .status = status,
                                               .text = text});
}

/* ---- lookups ---- */

static int look_up_zone(void *arg,
                        const char *name,
                        const struct cron_zone **out,
                        struct mu_error *err)
{
    const struct jobs_driver *d = arg;
    return cron_zone_get(d->zones, name, out, err);
}

static void look_up_launch(void *arg,
                           const struct job *job,
                           const struct mu_app *release,
                           enum job_run_cause cause,
                           struct jobs_launch *out)
{
    struct jobs_driver *d = arg;
    d->cache.host = d->host;
    resolve_launch(&d->core->api(d->core)->core, &d->cache, job, release, cause, out);
}

static enum job_good
look_up_last_good(void *arg, const struct job *stored, const struct job **out_earlier)
{
    const struct resolve_cache *c = &((const struct jobs_driver *)arg)->cache;
    if (c->last_good == NULL) {
        return JOB_GOOD_IS_STORED;
    }
    enum job_good good = c->last_good->job(c->releases, stored, out_earlier);
    return good == JOB_GOOD_IS_UNKNOWN && !c->awaits_releases ? JOB_GOOD_IS_STORED : good;
}

static size_t look_up_size(void *arg, const struct job *job)
{
    (void)arg;
    return jobs_record_size(&(struct jobs_record){.kind = JOBS_REC_JOB, .job = job});
}

static void explain_store(void *arg, struct mu_buf *out)
{
    const struct jobs_driver *d = arg;
    if (d->is_store_newer) {
        (void)mu_buf_puts(out, "a newer version of Muster has stored the jobs");
    } else {
        d->core->explain_store(d->core, out);
    }
}

static int
look_up_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct jobs_driver *d = arg;
    return d->core->query_master(d->core, type, key, cb, cb_arg);
}

/* ---- life ---- */

struct jobs_driver *jobs_driver_create(const struct mu_flags *flags)
{
    struct jobs_driver *d = MU_NEW(struct jobs_driver);
    d->flags = flags;
    d->zones = cron_zones_create(NULL);
    mu_list_init(&d->commands);
    mu_list_init(&d->watches);
    return d;
}

const struct mu_flags *jobs_driver_flags(const struct jobs_driver *d)
{
    return d->flags;
}

const struct mu_framework_core *jobs_driver_core(const struct jobs_driver *d)
{
    return d->core;
}

void jobs_driver_attach(void *instance, const struct mu_framework_core *core)
{
    struct jobs_driver *d = instance;
    d->core = core;
    d->host = core->host;
}

void jobs_driver_start(struct jobs_driver *d, struct jobs_config *cfg)
{
    cfg->lookups = (struct jobs_lookups){.arg = d,
                                         .zone = look_up_zone,
                                         .resolve = look_up_launch,
                                         .last_good = look_up_last_good,
                                         .stored_size = look_up_size,
                                         .explain_store = explain_store,
                                         .query_master = look_up_master,
                                         .network = &d->network};
    d->machine = jobs_machine_create(cfg);
}

/* The last follow has answered all commands, and has stopped the deadline. */
void jobs_driver_stop(void *instance, mu_cb cb, void *arg)
{
    struct jobs_driver *d = instance;
    host_timer_stop(d->host, &d->turn);
    (void)d->host->timer_start(d->host, 0, cb, arg);
}

void jobs_driver_destroy(void *instance)
{
    struct jobs_driver *d = instance;
    MU_PRE(mu_list_empty(&d->commands));
    mu_list_each_safe (struct job_watch, w, &d->watches, node) {
        free(w);
    }
    jobs_machine_destroy(d->machine);
    cron_zones_destroy(d->zones);
    free(d);
}

/* ---- struct job_calls ---- */

static int check_service(const struct jobs_driver *d)
{
    return !d->is_leading ? MU_E_NOT_LEADER : d->is_store_lost ? MU_E_CORRUPT : 0;
}

static int call_job(void *instance, const char *id, job_row_cb cb, void *arg)
{
    const struct jobs_driver *d = instance;
    int rc = check_service(d);
    return rc < 0 ? rc : jobs_view_job(d->machine, id, cb, arg);
}

static int
call_jobs(void *instance, const char *after, size_t max, job_row_cb cb, void *arg)
{
    const struct jobs_driver *d = instance;
    int rc = check_service(d);
    return rc < 0 ? rc : jobs_view_jobs(d->machine, after, max, cb, arg);
}

static int call_runs(void *instance,
                     const char *job_id,
                     const char *run_id,
                     size_t max,
                     job_run_cb cb,
                     void *arg)
{
    const struct jobs_driver *d = instance;
    int rc = check_service(d);
    return rc < 0 ? rc : jobs_view_runs(d->machine, job_id, run_id, max, cb, arg);
}

struct deletion {
    struct mu_map ids; /* no values */
    struct mu_error *err;
    int rc;
};

static void note_named_job(void *arg, const void *row)
{
    struct deletion *del = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    for (size_t i = 0; i < app->jobs_before.count && del->rc == 0; i++) {
        if (mu_map_get(&del->ids, app->jobs_before.v[i]) != NULL) {
            del->rc =
                mu_fail(del->err, MU_E_CONFLICT,
                        "%s names the job %s in 'release.before'. Remove it there first.",
                        app->id, app->jobs_before.v[i]);
        }
    }
}

/* A dry run passes, because its client may change the app before it deletes the job. */
static int
check_deletion(struct jobs_driver *d, const struct job_command *cmd, struct mu_error *err)
{
    if (cmd->type != JOB_CMD_PUT || cmd->id_count == 0 || cmd->dry_run) {
        return 0;
    }
    const struct mu_core *core = &d->core->api(d->core)->core;
    struct deletion del = {.err = err};
    for (size_t i = 0; i < cmd->id_count; i++) {
        mu_map_put(&del.ids, cmd->ids[i], &del);
    }
    int rc = core->query(core, MU_Q_APPS, NULL, note_named_job, &del);
    rc = rc < 0 ? rc : core->query(core, MU_Q_PODS, NULL, note_named_job, &del);
    mu_map_release(&del.ids);
    /* A process without the app scheduler has no apps. */
    if (rc < 0 && rc != MU_E_UNSUPPORTED) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "The leader is still loading the apps. Try again.");
    }
    return del.rc;
}

static int call_submit(void *instance,
                       const struct job_command *cmd,
                       job_result_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    struct jobs_driver *d = instance;
    if (!d->is_leading) {
        return mu_fail(err, MU_E_NOT_LEADER, "This master does not lead.");
    }
    if (d->is_store_lost) {
        return mu_fail(err, MU_E_CORRUPT, "The store of the jobs cannot be read.");
    }
    int rc = check_deletion(d, cmd, err);
    if (rc < 0) {
        return rc;
    }
    struct open_command *c = MU_NEW(struct open_command);
    *c = (struct open_command){.token = ++d->last_token, .cb = cb, .arg = arg};
    mu_list_init(&c->node);
    mu_list_append(&d->commands, &c->node);
    feed_machine(d, (struct jobs_event){
                        .type = JOBS_EV_COMMAND, .token = c->token, .command = cmd});
    turn_later(d);
    return 0;
}

static struct job_watch *call_watch(void *instance, job_run_cb cb, void *arg)
{
    struct jobs_driver *d = instance;
    struct job_watch *w = MU_NEW(struct job_watch);
    *w = (struct job_watch){.driver = d, .cb = cb, .arg = arg};
    mu_list_init(&w->node);
    mu_list_append(&d->watches, &w->node);
    return w;
}

static void call_unwatch(struct job_watch *w)
{
    if (w != NULL && w->driver->telling > 0) {
        w->cb = NULL;
    } else if (w != NULL) {
        mu_list_remove(&w->node);
        free(w);
    }
}

static bool call_uses_home(void *instance, const char *uuid)
{
    const struct jobs_driver *d = instance;
    return d->is_leading && jobs_view_uses_home(d->machine, uuid);
}

static bool call_is_storing(void *instance, const char *id, int64_t version_ms)
{
    const struct jobs_driver *d = instance;
    return d->is_leading && jobs_view_is_storing(d->machine, id, version_ms);
}

const struct job_calls jobs_driver_calls = {
    .submit = call_submit,
    .job = call_job,
    .jobs = call_jobs,
    .runs = call_runs,
    .watch = call_watch,
    .unwatch = call_unwatch,
    .uses_home = call_uses_home,
    .is_storing = call_is_storing,
};

/* ---- the interface "jobs" ---- */

struct job_reader {
    mu_job_cb cb;
    void *arg;
};

static void show_public_row(void *arg, const struct job_row *row)
{
    const struct job_reader *reader = arg;
    char path[JOB_ID_MAX + 2];
    job_path(row->job->id, path);
    reader->cb(reader->arg, &(struct mu_job_row){.id = row->job->id,
                                                 .path = path,
                                                 .task = row->job->task,
                                                 .active_count = row->active_count,
                                                 .is_once = row->job->is_once,
                                                 .like = row->job->like});
}

static int call_each(void *instance, mu_job_cb cb, void *arg)
{
    struct job_reader reader = {cb, arg};
    return call_jobs(instance, NULL, SIZE_MAX, show_public_row, &reader);
}

static int call_find_task(void *instance,
                          const char *task_id,
                          const char *agent_id,
                          const struct mu_app **out)
{
    const struct jobs_driver *d = instance;
    int rc = check_service(d);
    rc = rc < 0 ? rc : jobs_view_status(d->machine);
    if (rc == 0) {
        *out = jobs_view_task_definition(d->machine, task_id, agent_id);
    }
    return rc;
}

static int call_run_once(void *instance,
                         const struct mu_once_order *order,
                         struct mu_once **out,
                         struct mu_error *err)
{
    struct jobs_driver *d = instance;
    return once_begin((struct once_scheduler){d->host, &jobs_driver_calls, d}, order, out,
                      err);
}

const struct mu_jobs_interface jobs_driver_interface = {
    .struct_size = sizeof(jobs_driver_interface),
    .each = call_each,
    .find_task = call_find_task,
    .run_once = call_run_once,
    .cancel_once = once_cancel,
};

static int call_each_active(void *instance, plug_run_cb cb, void *arg)
{
    const struct jobs_driver *d = instance;
    int rc = check_service(d);
    rc = rc < 0 ? rc : jobs_view_status(d->machine);
    if (rc == 0) {
        jobs_view_active(d->machine, cb, arg);
    }
    return rc;
}

const struct plug_runs_calls jobs_driver_runs = {sizeof(jobs_driver_runs),
                                                 call_each_active};

static void note_framework(void *arg, const struct job_run_row *row)
{
    struct mu_framework_id *id = arg;
    if (row->framework_id != NULL) {
        (void)snprintf(id->s, sizeof(id->s), "%s", row->framework_id); /* fits */
    }
}

static int
call_find_job_tasks(void *instance, const char *job_id, struct plug_job_tasks *out)
{
    struct plug_job_tasks found = {0};
    int rc = jobs_driver_calls.runs(instance, job_id, NULL, 1, note_framework,
                                    &found.framework_id);
    if (rc < 0) {
        return rc;
    }
    job_path(job_id, found.path);
    *out = found;
    return 0;
}

const struct plug_job_tasks_calls jobs_driver_tasks = {sizeof(jobs_driver_tasks),
                                                       call_find_job_tasks};

/* ---- metrics ---- */

struct metric_sink {
    mu_metric_cb cb;
    void *arg;
};

static void on_job_metrics(void *arg, const struct job_row *row)
{
    const struct metric_sink *sink = arg;
    const struct {
        const char *name;
        double value;
    } values[] = {
        {"last_success_timestamp_seconds", (double)row->last_success_ms / 1000},
        {"last_failure_timestamp_seconds", (double)row->last_failure_ms / 1000},
        {"active_runs", (double)row->active_count},
        {"missed_total", (double)row->missed_count},
    };
    /* One-off jobs come and go, and each would leave its series behind. */
    if (row->job->is_once) {
        return;
    }
    /* There may be 10,000 jobs, so the id is formatted only once. It fits. */
    char name[JOB_ID_MAX + 64];
    char *end = name + snprintf(name, sizeof(name), "job/%s/", row->job->id);
    for (size_t i = 0; i < MU_COUNT_OF(values); i++) {
        memcpy(end, values[i].name, strlen(values[i].name) + 1);
        sink->cb(sink->arg, name, values[i].value);
    }
}

void jobs_driver_metrics(void *instance, mu_metric_cb cb, void *arg)
{
    struct jobs_driver *d = instance;
    struct metric_sink sink = {cb, arg};
    if (d->machine != NULL) {
        cb(arg, "jobs/store_unreadable", d->is_store_lost);
        jobs_view_metrics(d->machine, cb, arg);
        (void)call_jobs(d, NULL, SIZE_MAX, on_job_metrics, &sink);
    }
}

/* See scheduler_driver.h.
 *
 * Each input belongs to the leadership in which it arrived. When that leadership ends,
 * the inputs that still wait are dropped. A dropped command is answered with an error.
 *
 * Inputs are handled in slices (system/turns.h). Commands have a queue of their own, so
 * that a user does not wait behind the status updates of a large deployment.
 */
#include "scheduler_driver.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <muster/locked/api.h>
#include <muster/time.h>

#include "advice.h"
#include "apps/app_engine.h"
#include "apps/applying/owners.h"
#include "apps/job_view.h"
#include "apps/task_key.h"
#include "base/alloc.h"
#include "base/arena.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/list.h"
#include "base/log_fields.h"
#include "base/map.h"
#include "base/vec.h"
#include "interfaces/host_memory.h"
#include "interfaces/last_backup.h"
#include "interfaces/role_check.h"
#include "jobs/calls.h"
#include "launch/network.h"
#include "launch/runtime.h"
#include "machine/commands/forecast.h"
#include "records/scheduler_json.h"
#include "remote_checks.h"
#include "store/registry_store.h"
#include "task_loader.h"
#include "views/free_space.h"
#include "views/runtimes.h"

/* The array of effects is kept for the next step if its capacity is at most this number.
 * That is enough for the launches of one offer. */
#define EFFECTS_KEPT 400u

/* An input that waits for its step: a message from the master, a command, a change of
 * the link, or news from the job scheduler. */
struct input {
    struct mu_list node;
    uint32_t type;
    uint64_t token;
    int status;
    char *text;
    struct mu_msg msg;
    struct mu_command_request command; /* deep copy */
};

/* A command that has not been answered. */
struct waiting {
    uint64_t token;
    mu_command_cb cb;
    void *arg;
};

/* A dry run whose answer waits for its forecast. */
struct dry_run {
    uint64_t token;
    struct forecast *forecast;
};

struct mu_watch {
    struct scheduler_driver *run;
    struct mu_list node;
    mu_event_cb cb; /* NULL: unwatched during publish() */
    void *arg;
};

struct scheduler_driver {
    const struct mu_flags *flags;
    const struct mu_framework_core *core;
    const struct mu_host *host;
    struct scheduler *machine;
    struct task_loader loader;
    struct launch_network network;
    const struct plug_host_memory_calls *memory; /* NULL: nothing measures it */
    void *memory_instance;
    struct plug_roles roles;
    struct remote_checks *checks;     /* NULL: this process has run no check */
    struct job_watch *job_watch;      /* from the first leadership on; NULL: none */
    struct scheduler_effects effects; /* empty between two steps */
    struct mu_arena records;          /* the keys and values of one commit */
    struct mu_list inputs, commands;  /* struct input */
    MU_VEC(struct waiting) waiting;
    MU_VEC(struct dry_run) dry_runs;
    struct mu_list watches;
    struct mu_timer *turn, *deadline;
    uint64_t last_token, deadline_ms;
    /* The number of running publish() calls. While it is above 0, a watch that ends is
     * only marked, and publish() frees it later. */
    size_t publishing;
    bool stepping, leading, stopping;
};

static void step(struct scheduler_driver *r, struct scheduler_event *ev);
static struct input *queue(struct scheduler_driver *r, uint32_t type);
static void ask_for_turn(struct scheduler_driver *r);

static struct mu_now now(const struct scheduler_driver *r)
{
    return (struct mu_now){r->host->now_ms(r->host), r->host->wall_ms(r->host)};
}

/* ---- commands: deep copies, because they wait in a queue ---- */

/* The caller frees the copy with free_texts(). */
static char **copy_texts(const char *const *texts, size_t count)
{
    char **out = mu_xcalloc(count + 1, sizeof(*out));
    for (size_t i = 0; i < count; i++) {
        out[i] = mu_xstrdup(texts[i]);
    }
    return out;
}

/* The caller frees the copy with free_pairs(). Both accept NULL. */
static const struct mu_pairs *copy_pairs(const struct mu_pairs *pairs)
{
    if (pairs == NULL) {
        return NULL;
    }
    struct mu_pairs *copy = MU_NEW(struct mu_pairs);
    mu_pairs_copy(copy, pairs);
    return copy;
}

static void command_copy(struct mu_command_request *dst,
                         const struct mu_command_request *src)
{
    /* The request of a plugin of ABI 0.13 ends before this field. */
    *dst = (struct mu_command_request){0};
    memcpy(dst, src, offsetof(struct mu_command_request, kill_graces));
    if (MU_HAS(struct mu_command_request, src, kill_graces)) {
        dst->kill_graces = copy_pairs(src->kill_graces);
    }
    const struct mu_app **apps = mu_xcalloc(src->app_count + 1, sizeof(*apps));
    for (size_t i = 0; i < src->app_count; i++) {
        /* A struct mu_app is immutable, so a reference is enough. */
        apps[i] = mu_app_ref(src->apps[i]);
    }
    dst->apps = apps;
    dst->ids = (const char *const *)copy_texts(src->ids, src->id_count);
    dst->groups = (const char *const *)copy_texts(dst->groups, dst->group_count);
    dst->gone_groups =
        (const char *const *)copy_texts(dst->gone_groups, dst->gone_group_count);
    dst->enforcing_groups = (const char *const *)copy_texts(dst->enforcing_groups,
                                                            dst->enforcing_group_count);
    dst->lenient_groups =
        (const char *const *)copy_texts(dst->lenient_groups, dst->lenient_group_count);
    dst->again = (const char *const *)copy_texts(dst->again, dst->again_count);
    dst->declared = (const char *const *)copy_texts(dst->declared, dst->declared_count);
    dst->expected = copy_pairs(dst->expected);
    dst->client_ip = mu_xstrdup(src->client_ip);
    dst->uri = mu_xstrdup(src->uri);
    dst->principal = mu_xstrdup(dst->principal);
    if (dst->evidence != NULL) {
        struct mu_evidence *evidence = MU_NEW(struct mu_evidence);
        *evidence = *dst->evidence;
        dst->evidence = evidence;
    }
}

static void free_const(const void *p)
{
    void *q;
    memcpy(&q, &p, sizeof(q)); /* drop the const, because we own the memory */
    free(q);
}

static void free_texts(const char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        free_const(texts[i]);
    }
    free_const(texts);
}

static void free_pairs(const struct mu_pairs *pairs)
{
    if (pairs != NULL) {
        struct mu_pairs copy = *pairs;
        mu_pairs_release(&copy);
        free_const(pairs);
    }
}

static void command_release(struct mu_command_request *c)
{
    for (size_t i = 0; i < c->app_count; i++) {
        mu_app_unref(c->apps[i]);
    }
    free_const(c->apps);
    free_texts(c->ids, c->id_count);
    free_texts(c->groups, c->group_count);
    free_texts(c->gone_groups, c->gone_group_count);
    free_texts(c->enforcing_groups, c->enforcing_group_count);
    free_texts(c->lenient_groups, c->lenient_group_count);
    free_texts(c->again, c->again_count);
    free_texts(c->declared, c->declared_count);
    free_pairs(c->expected);
    free_pairs(c->kill_graces);
    free_const(c->client_ip);
    free_const(c->uri);
    free_const(c->principal);
    free_const(c->evidence);
}

/* Answer the command with this token. Does nothing if it is answered already. */
static void
reply(struct scheduler_driver *r, uint64_t token, const struct mu_command_result *result)
{
    for (size_t i = 0; i < r->waiting.count; i++) {
        struct waiting w = r->waiting.v[i];
        if (w.token == token) {
            /* The callback may submit the next command, which changes the list. */
            MU_VEC_REMOVE(&r->waiting, i);
            w.cb(w.arg, result);
            return;
        }
    }
}

/* A change may have been on its way to the registry when the leadership ended. */
static const char lost_text[] =
    "leadership was lost; whether the change was stored is not known";

static void reply_lost(struct scheduler_driver *r, uint64_t token)
{
    const struct mu_command_result lost = {
        .struct_size = sizeof(lost), .status = MU_E_NOT_LEADER, .text = lost_text};
    reply(r, token, &lost);
}

static void reply_with(struct scheduler_driver *r,
                       uint64_t token,
                       const struct scheduler_reply *rep,
                       const struct forecast *forecast)
{
    const struct mu_command_result result = {
        .struct_size = sizeof(result),
        .status = rep->status,
        .text = rep->text == NULL ? "" : rep->text,
        .named = rep->without != NULL ? &(struct mu_named){.without = rep->without,
                                                           .app_id = rep->other_app}
                                      : NULL,
        .path = rep->path,
        .version_ms = rep->version_ms,
        .deployment_id = rep->deployment_id.s[0] == '\0' ? NULL : rep->deployment_id.s,
        .conflicts = (const char *const *)rep->conflicts.v,
        .conflict_count = rep->conflicts.count,
        .apps = rep->apps,
        .app_count = rep->app_count,
        .steps = rep->steps,
        .step_count = rep->step_count,
        .moves = rep->moves,
        .move_count = rep->move_count,
        .replaced = rep->replaced,
        .misfits = forecast != NULL ? forecast_misfits(forecast) : NULL,
        .limit = rep->limit,
        .refused_hazard = rep->refused_hazard,
        .agent_id = rep->agent_id,
        .disk_roots = &rep->disk_roots,
        .hazards = rep->hazards.v,
        .hazard_count = rep->hazards.count,
        .misfit_kinds = forecast != NULL ? forecast_misfit_kinds(forecast) : NULL,
    };
    reply(r, token, &result);
}

static void reply_effect(struct scheduler_driver *r, struct scheduler_effect *fx)
{
    if (fx->reply.replaced == NULL) {
        reply_with(r, fx->token, &fx->reply, NULL);
        return;
    }
    struct forecast *f = forecast_create(r->machine, &fx->reply);
    /* Nothing is known about the agents of a remote master. */
    if (r->core->query_master(r->core, MU_Q_AGENTS, NULL, forecast_add_agent, f) < 0) {
        forecast_lacks_agents(f);
    }
    MU_VEC_PUSH(&r->dry_runs, ((struct dry_run){fx->token, f}));
    ask_for_turn(r);
}

static void continue_dry_run(struct scheduler_driver *r)
{
    const struct dry_run first = r->dry_runs.v[0];
    r->host->begin_work(r->host, "forecast of a dry run");
    while (r->leading && forecast_step(first.forecast)) {
        if (!r->host->has_time(r->host)) {
            return;
        }
    }
    MU_VEC_REMOVE(&r->dry_runs, 0);
    if (r->leading) {
        reply_with(r, first.token, forecast_reply(first.forecast), first.forecast);
    } else {
        reply_lost(r, first.token);
    }
    forecast_destroy(first.forecast);
}

/* ---- the job scheduler ---- */

static const struct job_calls *find_jobs(void *arg, void **out_instance)
{
    const struct scheduler_driver *r = arg;
    const struct mu_locked_core *api = r->core->api(r->core);
    return api->framework(api, "jobs", out_instance);
}

struct job_query {
    mu_row_cb cb;
    void *arg;
};

static void on_queried_job(void *arg, const struct job_row *row)
{
    const struct job_query *q = arg;
    const struct job *job = row->job;
    q->cb(q->arg,
          &(struct plug_job_row){.id = job->id, .like = job->like, .task = job->task});
}

struct engine_job_query {
    const struct mu_framework_core *core;
    const char *hostname;
    struct job_query matches;
};

static bool has_only_that_engine(const struct engine_job_query *q,
                                 const struct mu_app *app)
{
    struct runtime_engines engines = {.app = app, .hostname = q->hostname};
    /* After an error, no host counts. */
    (void)q->core->query_master(q->core, PLUG_Q_ENGINE_HOSTS, NULL, runtime_note_engine,
                                &engines);
    return engines.has_named_host && !engines.has_other_host;
}

static void on_job_of_engine(void *arg, const struct job_row *row)
{
    struct engine_job_query *q = arg;
    if (has_only_that_engine(q, row->job->task)) {
        on_queried_job(&q->matches, row);
    }
}

static void on_app_of_engine(void *arg, const void *row)
{
    const struct engine_job_query *q = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    MU_AUTO_BUF(setting, 4096);
    if (app->instances == 0 && !plug_only_owns_volumes(app) && plug_app_is_docker(app) &&
        plug_app_needs_engine(app, &setting) && has_only_that_engine(q, app)) {
        q->matches.cb(q->matches.arg, &(struct plug_job_row){.id = app->id, .task = app});
    }
}

static int query_job(struct scheduler_driver *r, const char *id, mu_row_cb cb, void *arg)
{
    void *instance;
    const struct job_calls *calls = find_jobs(r, &instance);
    struct job_query q = {cb, arg};
    if (calls == NULL) {
        return MU_E_UNSUPPORTED;
    }
    size_t len = strlen(PLUG_JOBS_OF_ENGINE);
    if (id != NULL && strncmp(id, PLUG_JOBS_OF_ENGINE, len) == 0) {
        struct engine_job_query of_engine = {r->core, id + len, q};
        struct mu_now t = now(r);
        int rc = scheduler_query(r->machine, &t, MU_Q_APPS, NULL, on_app_of_engine,
                                 &of_engine);
        return rc < 0
                   ? rc
                   : calls->jobs(instance, NULL, SIZE_MAX, on_job_of_engine, &of_engine);
    }
    return id != NULL ? calls->job(instance, id, on_queried_job, &q)
                      : calls->jobs(instance, NULL, SIZE_MAX, on_queried_job, &q);
}

struct job_request {
    struct scheduler_driver *driver;
    uint64_t token;
};

static void on_job_answer(void *arg, const struct job_result *result)
{
    struct job_request *request = arg;
    if (request->driver->leading) {
        struct input *in = queue(request->driver, SCHED_EV_JOB_ANSWERED);
        in->token = request->token;
        in->status = result->status;
        in->text = mu_xstrdup(result->text);
    }
    free(request);
}

static void submit_job(struct scheduler_driver *r, const struct scheduler_effect *fx)
{
    void *instance = NULL;
    const struct job_calls *calls = find_jobs(r, &instance);
    struct mu_error err;
    struct job_request *request = MU_NEW(struct job_request);
    *request = (struct job_request){r, fx->token};
    int rc = calls->submit(instance, fx->job, on_job_answer, request, &err);
    if (rc < 0) {
        on_job_answer(request, &(struct job_result){.status = rc, .text = err.text});
    }
}

static void on_run_changed(void *arg, const struct job_run_row *row)
{
    struct scheduler_driver *r = arg;
    if (r->leading && row->cause == JOB_BY_RELEASE) {
        queue(r, SCHED_EV_RUN_CHANGED)->text = mu_xstrdup(row->job_id);
    }
}

static void watch_jobs(struct scheduler_driver *r, bool is_on)
{
    void *instance = NULL;
    const struct job_calls *calls =
        is_on == (r->job_watch == NULL) ? find_jobs(r, &instance) : NULL;
    if (calls != NULL && is_on) {
        r->job_watch = calls->watch(instance, on_run_changed, r);
    } else if (calls != NULL) {
        calls->unwatch(r->job_watch);
        r->job_watch = NULL;
    }
}

/* ---- the private network ---- */

static void on_network_changed(void *arg, const char *agent_id)
{
    (void)agent_id; /* the master offers all agents again */
    (void)queue(arg, SCHED_EV_NETWORK_CHANGED);
}

static void watch_network(struct scheduler_driver *r, bool is_on)
{
    struct launch_network *n = &r->network;
    if (r->core->has_remote_master) {
        n->why_off = "this app scheduler runs apart from the master";
    } else if (is_on) {
        launch_network_find(n, r->host, &r->core->api(r->core)->core);
    }
    if (n->hosts != NULL) {
        n->hosts->watch(n->instance, is_on ? on_network_changed : NULL, r);
    }
}

/* ---- role checks ---- */

static void on_role_changed(void *arg, const char *app_id)
{
    queue(arg, SCHED_EV_ROLE_CHANGED)->text = mu_xstrdup(app_id);
}

static void watch_role_checks(struct scheduler_driver *r, bool is_on)
{
    struct plug_roles *roles = &r->roles;
    if (is_on && !r->core->has_remote_master) {
        roles->calls =
            r->host->find_interface(r->host, PLUG_ROLES_INTERFACE, &roles->instance);
    }
    if (roles->calls != NULL) {
        roles->calls->watch(roles->instance, is_on ? on_role_changed : NULL, r);
    }
}

/* ---- effects ---- */

static void publish(struct scheduler_driver *r, const struct mu_event *ev)
{
    r->publishing++;
    mu_list_each (struct mu_watch, w, &r->watches, node) {
        /* A callback may end any watch, including its own watch. */
        if (w->cb != NULL) {
            w->cb(w->arg, ev);
        }
    }
    r->publishing--;
    /* An outer call of publish() is still iterating over the list. It cleans up later. */
    if (r->publishing > 0) {
        return;
    }
    /* Free the watches that ended during the callbacks. */
    mu_list_each_safe (struct mu_watch, w, &r->watches, node) {
        if (w->cb == NULL) {
            mu_list_remove(&w->node);
            free(w);
        }
    }
}

static void commit(struct scheduler_driver *r, const struct scheduler_effect *fx)
{
    struct mu_registry_op *ops = mu_xcalloc(fx->record_count + 1, sizeof(*ops));
    MU_AUTO_BUF(key, 4096);
    MU_AUTO_BUF(value, REGISTRY_STORE_ROOM);
    (void)mu_buf_reserve(&value, 500); /* enough for most tasks */
    for (size_t i = 0; i < fx->record_count; i++) {
        mu_buf_clear(&key);
        scheduler_record_key(&fx->records[i], &key);
        ops[i].key = mu_arena_memdup(&r->records, key.data, key.len);
        if (!fx->records[i].remove) {
            mu_buf_clear(&value);
            scheduler_record_encode(&value, &fx->records[i]);
            ops[i].value = mu_arena_memdup(&r->records, value.data, value.len);
            ops[i].value_len = value.len;
        }
    }
    /* One call for all records: the registry stores all of them or none. */
    r->core->commit(r->core, ops, fx->record_count, fx->token);
    mu_arena_reset(&r->records);
    free(ops);
}

static void on_checked(void *arg, const struct mu_msg *msg)
{
    struct mu_msg copy;
    mu_msg_copy(&copy, msg);
    scheduler_driver_receive(arg, &copy);
    mu_msg_release(&copy);
}

static void send_message(struct scheduler_driver *r, const struct mu_msg *msg)
{
    if (!r->core->has_remote_master || msg->type != MU_MSG_SET_CHECKS) {
        r->core->send(r->core, msg);
        return;
    }
    if (r->checks == NULL) {
        const struct remote_checks_config checks = {r->host, on_checked, r};
        r->checks = remote_checks_create(&checks);
    }
    remote_checks_set(r->checks, msg);
}

static void apply(struct scheduler_driver *r, struct scheduler_effect *fx)
{
    switch ((enum scheduler_effect_type)fx->type) {
    case SCHED_FX_LOAD:
        r->core->recover(r->core, fx->epoch);
        break;
    case SCHED_FX_COMMIT:
        commit(r, fx);
        break;
    case SCHED_FX_SEND:
        send_message(r, &fx->msg);
        break;
    case SCHED_FX_REPLY:
        reply_effect(r, fx);
        break;
    case SCHED_FX_EVENT:
        publish(r, &fx->event);
        break;
    case SCHED_FX_ABDICATE:
        r->core->abdicate(r->core);
        break;
    case SCHED_FX_LOG:
        log_line_send(r->host, fx->level, fx->text);
        break;
    case SCHED_FX_JOB:
        submit_job(r, fx);
        break;
    }
}

static void on_deadline(void *arg)
{
    struct scheduler_driver *r = arg;
    r->deadline = NULL;
    /* Each step runs the timers that are due, and can place hundreds of tasks. So do not
     * add a step to a turn that has one anyway. That step sets the timer again. */
    if (r->leading && !(mu_list_empty(&r->inputs) && mu_list_empty(&r->commands))) {
        return;
    }
    r->host->begin_work(r->host, "timers of the app scheduler");
    struct scheduler_event ev = {.type = SCHED_EV_TICK};
    step(r, &ev);
}

static void arm(struct scheduler_driver *r)
{
    uint64_t at_ms = r->stopping ? MU_NEVER_MS : scheduler_deadline_ms(r->machine);
    /* Most steps keep the timer, because a tick that comes early does no harm. */
    if (r->deadline == NULL || at_ms < r->deadline_ms || at_ms == MU_NEVER_MS) {
        r->deadline_ms = at_ms;
        host_timer_at(r->host, &r->deadline, at_ms, on_deadline, r);
    }
}

/* Used instead of apply() when it is not certain any more that this process leads.
 * Nothing is sent or stored. Commands are answered with an error which says that their
 * changes may or may not have been stored. */
static void apply_lost(struct scheduler_driver *r, struct scheduler_effect *fx)
{
    if (fx->type == SCHED_FX_REPLY) {
        reply_lost(r, fx->token);
    } else if (fx->type == SCHED_FX_JOB) {
        struct input *in = queue(r, SCHED_EV_JOB_ANSWERED);
        in->token = fx->token;
        in->status = MU_E_NOT_LEADER;
    } else if (fx->type == SCHED_FX_LOG) {
        apply(r, fx);
    }
}

/* Pass an event to the machine and apply the effects. If another master may have become
 * the leader in the meantime, apply_lost() handles the effects instead. */
static void step(struct scheduler_driver *r, struct scheduler_event *ev)
{
    MU_PRE(!r->stepping);
    r->stepping = true;
    ev->now = now(r);
    struct scheduler_effects *fx = &r->effects;
    scheduler_step(r->machine, ev, fx);
    /* If this process was frozen during the step, another master may lead by now. Two
     * leaders must not both change the registry or start tasks. */
    bool is_lost = r->leading && fx->count > 0 && !r->core->may_act(r->core);
    for (size_t i = 0; i < fx->count; i++) {
        if (is_lost) {
            apply_lost(r, &fx->v[i]);
        } else {
            apply(r, &fx->v[i]);
        }
    }
    scheduler_effects_clear(fx);
    if (fx->cap > EFFECTS_KEPT) {
        scheduler_effects_release(fx);
    }
    r->stepping = false;
    arm(r);
    if (is_lost) {
        r->core->check_lease(r->core);
    }
}

/* ---- inputs ---- */

static void input_destroy(struct input *in)
{
    mu_msg_release(&in->msg);
    free(in->text);
    if (in->type == SCHED_EV_COMMAND) {
        command_release(&in->command);
    }
    free(in);
}

static void note_if_older(void *arg, const void *row)
{
    struct oldest_master *oldest = arg;
    const struct mu_member_row *listed = row;
    const struct mu_member *m = listed->member;
    if (listed->state == MU_MEMBER_AWAY || m->version == NULL || m->version[0] == '\0') {
        return;
    }
    if (oldest->version[0] == '\0' || strverscmp(m->version, oldest->version) < 0) {
        (void)snprintf(oldest->name, sizeof(oldest->name), "%.100s:%u", m->hostname,
                       (unsigned)m->port);
        (void)snprintf(oldest->version, sizeof(oldest->version), "%.31s", m->version);
    }
}

/* Handle the oldest input of a queue, or drop it if this process does not lead. Returns
 * false if the queue is empty. */
static bool take_input(struct scheduler_driver *r, struct mu_list *from)
{
    struct mu_list *node = mu_list_pop(from);
    if (node == NULL) {
        return false;
    }
    struct input *in = mu_list_entry(node, struct input, node);
    struct scheduler_event ev = {.type = in->type,
                                 .token = in->token,
                                 .status = in->status,
                                 .text = in->text,
                                 .msg = &in->msg,
                                 .command = &in->command};
    struct oldest_master oldest;
    if (in->type == SCHED_EV_COMMAND || in->type == SCHED_EV_CONNECTED) {
        oldest = (struct oldest_master){0};
        r->core->list_masters(r->core, note_if_older, &oldest);
        ev.oldest = &oldest;
    }
    if (r->leading) {
        step(r, &ev);
    } else if (in->type == SCHED_EV_COMMAND) {
        reply_lost(r, in->token);
    }
    /* The event refers to the input, so free the input only after the step. */
    input_destroy(in);
    return true;
}

static void take_slice(struct scheduler_driver *r, struct mu_list *from, const char *what)
{
    if (!mu_list_empty(from)) {
        r->host->begin_work(r->host, what);
        while (take_input(r, from) && r->host->has_time(r->host)) {
        }
    }
}

static void on_turn(void *arg);

static void ask_for_turn(struct scheduler_driver *r)
{
    if (r->turn == NULL) {
        r->turn = r->host->timer_start(r->host, 0, on_turn, r);
    }
}

static void on_turn(void *arg)
{
    struct scheduler_driver *r = arg;
    r->turn = NULL;
    take_slice(r, &r->inputs, "messages to the app scheduler");
    take_slice(r, &r->commands, "commands to the app scheduler");
    if (r->dry_runs.count > 0) {
        continue_dry_run(r);
    }
    if (!mu_list_empty(&r->inputs) || !mu_list_empty(&r->commands) ||
        r->dry_runs.count > 0) {
        ask_for_turn(r);
    }
}

/* Add an input, which is handled after the current step. The caller fills in the returned
 * struct. */
static struct input *queue(struct scheduler_driver *r, uint32_t type)
{
    struct input *in = MU_NEW(struct input);
    in->type = type;
    mu_list_append(type == SCHED_EV_COMMAND ? &r->commands : &r->inputs, &in->node);
    ask_for_turn(r);
    return in;
}

/* ---- the registry's answers ---- */

void scheduler_driver_entry(void *instance,
                            const char *key,
                            const void *value,
                            size_t len)
{
    struct scheduler_driver *r = instance;
    struct scheduler_record rec;
    struct mu_error err;
    /* One damaged record must not keep all other apps from working. */
    if (scheduler_record_decode(key, value, len, &rec, &err) < 0) {
        r->host->log(r->host, MU_ERROR, "app scheduler: registry entry left out",
                     "error=%s", err.text);
        return;
    }
    struct scheduler_event ev = {.type = SCHED_EV_ENTRY, .record = &rec};
    step(r, &ev);
    scheduler_record_release(&rec);
}

void scheduler_driver_recovered(void *instance, int status, const char *text)
{
    struct scheduler_driver *r = instance;
    if (status == 0) {
        task_loader_begin(&r->loader);
        return;
    }
    struct scheduler_event ev = {.type = SCHED_EV_LOADED, .status = status, .text = text};
    step(r, &ev);
}

static void on_tasks_loaded(void *arg, const char *app_id)
{
    struct scheduler_event ev = {
        .type = app_id != NULL ? SCHED_EV_APP_LOADED : SCHED_EV_LOADED, .text = app_id};
    step(arg, &ev);
}

void scheduler_driver_committed(void *instance,
                                uint64_t token,
                                int status,
                                const char *text)
{
    struct scheduler_driver *r = instance;
    struct scheduler_event ev = {
        .type = SCHED_EV_COMMITTED, .token = token, .status = status, .text = text};
    step(r, &ev);
}

void scheduler_driver_fenced(void *instance)
{
    struct scheduler_driver *r = instance;
    r->host->log(r->host, MU_WARN,
                 "app scheduler: the registry accepts no more changes from this master",
                 NULL);
}

/* ---- life ---- */

struct scheduler_driver *scheduler_driver_create(const struct mu_flags *flags)
{
    struct scheduler_driver *r = MU_NEW(struct scheduler_driver);
    r->flags = flags;
    mu_list_init(&r->inputs);
    mu_list_init(&r->commands);
    mu_list_init(&r->watches);
    return r;
}

const struct mu_flags *scheduler_driver_flags(const struct scheduler_driver *r)
{
    return r->flags;
}

static void explain_registry(void *arg, struct mu_buf *out)
{
    const struct scheduler_driver *r = arg;
    r->core->explain_store(r->core, out);
    task_loader_explain(&r->loader, out);
}

static int
query_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct scheduler_driver *r = arg;
    return r->core->query_master(r->core, type, key, cb, cb_arg);
}

static bool is_low_on_space(void *arg, const char *agent_id)
{
    const struct scheduler_driver *r = arg;
    return plug_free_space_of(r->host, agent_id).is_low;
}

static uint32_t memory_level(void *arg, const char *agent_id)
{
    const struct scheduler_driver *r = arg;
    return r->memory != NULL ? r->memory->of_agent(r->memory_instance, agent_id).level
                             : PLUG_MEMORY_AMPLE;
}

static bool lacks_backup(void *arg, const struct mu_app *app, uint32_t number)
{
    const struct scheduler_driver *r = arg;
    void *instance;
    const struct plug_backups_calls *backups =
        r->host->find_interface(r->host, PLUG_BACKUPS_INTERFACE, &instance);
    return backups != NULL && backups->newest_ms(instance, app, number) == 0;
}

void scheduler_driver_attach(struct scheduler_driver *r,
                             const struct mu_framework_core *core,
                             const struct scheduler_config *machine)
{
    struct scheduler_config cfg = *machine;
    cfg.explain_registry = explain_registry;
    cfg.query_master = query_master;
    cfg.is_low_on_space = is_low_on_space;
    cfg.memory_level = memory_level;
    cfg.lacks_backup = lacks_backup;
    cfg.find_jobs = find_jobs;
    cfg.explain_arg = r;
    cfg.network = &r->network;
    cfg.role_checks = &r->roles;
    r->core = core;
    r->host = core->host;
    r->loader = (struct task_loader){.core = core, .loaded = on_tasks_loaded, .arg = r};
    r->machine = scheduler_create(&cfg);
}

void scheduler_driver_lead(void *instance, uint64_t epoch)
{
    struct scheduler_driver *r = instance;
    r->leading = true;
    watch_jobs(r, true);
    watch_network(r, true);
    watch_role_checks(r, true);
    if (!r->core->has_remote_master) {
        r->memory = r->host->find_interface(r->host, PLUG_HOST_MEMORY_INTERFACE,
                                            &r->memory_instance);
    }
    task_loader_reset(&r->loader, true);
    struct scheduler_event ev = {.type = SCHED_EV_START, .epoch = epoch};
    /* The machine first loads the apps of the last leader, and then subscribes with the
     * master. */
    step(r, &ev);
}

void scheduler_driver_follow(void *instance)
{
    struct scheduler_driver *r = instance;
    if (!r->leading) {
        return;
    }
    r->leading = false;
    watch_network(r, false);
    watch_role_checks(r, false);
    task_loader_reset(&r->loader, false);
    struct scheduler_event ev = {.type = SCHED_EV_STOP};
    step(r, &ev);
    /* No input may reach the next leadership. This also answers the commands. */
    while (take_input(r, &r->commands) || take_input(r, &r->inputs)) {
    }
    if (r->checks != NULL) {
        remote_checks_clear(r->checks);
    }
}

void scheduler_driver_connected(void *instance, bool connected)
{
    struct scheduler_driver *r = instance;
    /* The master's machine may be in a step, and steps must not nest. So queue the
     * event. */
    queue(r, connected ? SCHED_EV_CONNECTED : SCHED_EV_DISCONNECTED);
}

void scheduler_driver_receive(void *instance, struct mu_msg *msg)
{
    struct scheduler_driver *r = instance;
    /* The master's machine sends msg inside its own step, and steps must not nest. So msg
     * waits for the next loop iteration. */
    mu_msg_move(&queue(r, SCHED_EV_MESSAGE)->msg, msg);
}

void scheduler_driver_stop(void *instance, mu_cb cb, void *arg)
{
    struct scheduler_driver *r = instance;
    scheduler_driver_follow(r); /* answers every command */
    r->stopping = true;
    watch_jobs(r, false);
    r->host->timer_cancel(r->host, r->deadline);
    r->host->timer_cancel(r->host, r->turn);
    r->deadline = r->turn = NULL;
    /* Some commands wait for the registry, which will not answer them any more. */
    while (r->waiting.count > 0) {
        reply_lost(r, r->waiting.v[0].token);
    }
    if (r->checks != NULL) {
        remote_checks_stop(r->checks, cb, arg);
    } else {
        (void)r->host->timer_start(r->host, 0, cb, arg);
    }
}

void scheduler_driver_destroy(void *instance)
{
    struct scheduler_driver *r = instance;
    mu_list_splice(&r->inputs, &r->commands);
    mu_list_each_safe (struct input, in, &r->inputs, node) {
        input_destroy(in);
    }
    /* The stop has answered all commands. */
    free(r->waiting.v);
    for (size_t i = 0; i < r->dry_runs.count; i++) {
        forecast_destroy(r->dry_runs.v[i].forecast);
    }
    MU_VEC_RELEASE(&r->dry_runs);
    mu_list_foreach_safe (node, &r->watches) {
        free(mu_list_entry(node, struct mu_watch, node));
    }
    scheduler_effects_release(&r->effects);
    mu_arena_release(&r->records);
    scheduler_destroy(r->machine);
    remote_checks_destroy(r->checks);
    free(r);
}

/* ---- the functions of an api plugin ---- */

static int submit(void *instance,
                  const struct mu_command_request *cmd,
                  mu_command_cb cb,
                  void *arg,
                  struct mu_error *err)
{
    struct scheduler_driver *r = instance;
    if (!r->leading || r->stopping) {
        return mu_fail(err, MU_E_NOT_LEADER, "this master does not lead");
    }
    struct waiting w = {.token = ++r->last_token, .cb = cb, .arg = arg};
    MU_VEC_PUSH(&r->waiting, w);
    /* The request belongs to the caller, and is valid only during this call. */
    struct input *in = queue(r, SCHED_EV_COMMAND);
    in->token = w.token;
    command_copy(&in->command, cmd);
    return 0;
}

static int
query_machine(void *instance, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct scheduler_driver *r = instance;
    /* A standby master has not loaded the apps, so its answer would be empty. */
    if (!r->leading) {
        return MU_E_NOT_LEADER;
    }
    if (type == MU_Q_SCHEDULER && key != NULL) {
        task_loader_hurry(&r->loader, key);
    }
    if (type == PLUG_Q_JOB) {
        return query_job(r, key, cb, arg);
    }
    struct mu_now t = now(r);
    return scheduler_query(r->machine, &t, type, key, cb, arg);
}

void scheduler_driver_advise(void *instance, const struct mu_problem_reader *reader)
{
    const struct scheduler_driver *r = instance;
    if (r->leading) {
        apps_advice_tell(r->machine, r->core->host, reader);
    }
}

static int read_tasks(void *instance,
                      uint32_t type,
                      const char *app_id,
                      void **place,
                      size_t max,
                      mu_row_cb cb,
                      void *arg)
{
    struct scheduler_driver *r = instance;
    if (!r->leading) {
        return MU_E_NOT_LEADER;
    }
    if (*place == NULL) {
        struct scheduler_task_place *first = MU_NEW(struct scheduler_task_place);
        first->is_of_pods = type == MU_Q_POD_INSTANCES;
        *place = first;
    }
    struct mu_now t = now(r);
    return scheduler_read_tasks(r->machine, &t, app_id, *place, max, cb, arg);
}

static struct mu_watch *watch(void *instance, mu_event_cb cb, void *arg)
{
    struct scheduler_driver *r = instance;
    struct mu_watch *w = MU_NEW(struct mu_watch);
    w->run = r;
    w->cb = cb;
    w->arg = arg;
    mu_list_append(&r->watches, &w->node);
    return w;
}

static void unwatch(struct mu_watch *w)
{
    if (w == NULL) {
        return;
    }
    /* publish() walks over the list at the moment, so it removes this watch itself. */
    if (w->run->publishing > 0) {
        w->cb = NULL;
        return;
    }
    mu_list_remove(&w->node);
    free(w);
}

void scheduler_driver_metrics(void *instance, mu_metric_cb cb, void *arg)
{
    struct scheduler_driver *r = instance;
    scheduler_metrics(r->machine, cb, arg);
}

/* ---- the master's views, if the master is in another process ----
 *
 * That master has more information, but it cannot be queried in this way, because it may
 * be a Mesos master. So the scheduler reports its own framework and its own tasks. */

struct view {
    mu_row_cb cb;
    void *arg;
    struct mu_framework_id framework_id;
    int rows;
};

static void add_resources(const struct mu_app_task_row *t, struct mu_resources *out)
{
    struct mu_error err;
    /* These calls cannot conflict, because each resource name is always added with the
     * same type (scalar or range). */
    int rc = mu_resources_add_scalar(out, "cpus", "*", t->app->cpus_milli, &err);
    rc = rc < 0 ? rc : mu_resources_add_scalar(out, "mem", "*", t->app->mem_milli, &err);
    rc =
        rc < 0 ? rc : mu_resources_add_scalar(out, "disk", "*", t->app->disk_milli, &err);
    for (size_t i = 0; i < t->port_count && rc == 0; i++) {
        rc = mu_resources_add_range(out, "ports", "*", t->ports[i], t->ports[i], &err);
    }
}

static void on_task(void *arg, const void *row)
{
    const struct mu_app_task_row *t = row;
    struct view *v = arg;
    struct mu_task_info *info = mu_task_info_create();
    struct mu_task_status status = {.state = t->state, .source = MU_SOURCE_EXECUTOR};
    (void)snprintf(info->id.s, sizeof(info->id.s), "%s", t->id);
    (void)snprintf(info->agent_id.s, sizeof(info->agent_id.s), "%s",
                   t->agent_id != NULL ? t->agent_id : "");
    info->framework_id = v->framework_id;
    info->name = mu_xstrdup(t->app_id);
    if (t->app != NULL) {
        add_resources(t, &info->resources);
    }
    status.task_id = info->id;
    status.framework_id = info->framework_id;
    status.agent_id = info->agent_id;
    status.wall_ms = t->started_ms != 0 ? t->started_ms : t->staged_ms;
    status.has_healthy = t->has_healthy;
    status.healthy = t->healthy;
    (void)snprintf(status.ip, sizeof(status.ip), "%s", t->ip != NULL ? t->ip : "");
    const struct mu_task_row out = {
        .info = info, .state = t->state, .statuses = &status, .status_count = 1};
    v->cb(v->arg, &out);
    v->rows++;
    mu_task_info_unref(info);
}

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *s = row;
    struct view *v = arg;
    if (s->framework_id != NULL) {
        (void)snprintf(v->framework_id.s, sizeof(v->framework_id.s), "%s",
                       s->framework_id);
    }
}

static void on_framework(void *arg, const void *row)
{
    static const struct mu_resources none;
    const struct mu_scheduler_row *s = row;
    struct view *v = arg;
    const struct mu_framework_row out = {
        .id = v->framework_id.s,
        .name = s->name,
        .user = s->user != NULL ? s->user : "",
        .role = s->role,
        .hostname = "",
        .active = s->connected,
        .connected = s->connected,
        .used = &none,
        .offered = &none,
        .roles = &s->role,
        .role_count = 1,
        .checkpoint = true,
    };
    v->cb(v->arg, &out);
    v->rows++;
}

static int query_for_master(
    struct scheduler_driver *s, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct view v = {.cb = cb, .arg = arg};
    if (type != MU_Q_TASKS && type != MU_Q_FRAMEWORKS) {
        return MU_E_UNSUPPORTED;
    }
    int rc = query_machine(s, MU_Q_SCHEDULER, NULL, on_scheduler, &v);
    const char *task_key =
        type == MU_Q_TASKS && plug_task_of_key(key) != NULL ? key : NULL;
    bool is_mine = key == NULL || task_key != NULL || strcmp(key, v.framework_id.s) == 0;
    if (rc < 0 || v.framework_id.s[0] == '\0' || !is_mine) {
        return rc < 0 ? rc : 0;
    }
    rc = type == MU_Q_TASKS ? query_machine(s, MU_Q_APP_TASKS, task_key, on_task, &v)
                            : query_machine(s, MU_Q_SCHEDULER, NULL, on_framework, &v);
    return rc < 0 ? rc : v.rows;
}

static int query(void *instance, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    return type >= MU_Q_MASTER ? query_for_master(instance, type, key, cb, arg)
                               : query_machine(instance, type, key, cb, arg);
}

const struct mu_app_calls scheduler_driver_calls = {submit, query, read_tasks, watch,
                                                    unwatch};

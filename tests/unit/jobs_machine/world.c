/* See world.h. */
#include "world.h"

#include "records/job_json.h"

static int
find_zone(void *arg, const char *name, const struct cron_zone **out, struct mu_error *err)
{
    struct world *w = arg;
    name = w->zone != NULL ? w->zone : name;
    return w->lacks_zones ? mu_fail(err, MU_E_NOT_FOUND, "There is no such zone.")
                          : cron_zone_get(w->zones, name, out, err);
}

static void resolve(void *arg,
                    const struct job *job,
                    const struct mu_app *release,
                    enum job_run_cause cause,
                    struct jobs_launch *out)
{
    struct world *w = arg;
    (void)cause;
    if (w->waits_for != NULL) {
        out->waits_for = mu_xstrdup(w->waits_for);
        return;
    }
    struct mu_app *app = mu_app_clone(job->task);
    mu_text_set(&app->role, w->role);
    if (release != NULL) {
        mu_text_set(&app->cmd, release->cmd);
        out->like = mu_xstrdup(release->id);
    }
    if (w->secret_version != NULL) {
        mu_pairs_add(&app->secret_versions, "password", w->secret_version);
    }
    if (w->home != NULL) {
        (void)snprintf(out->agent_id.s, sizeof(out->agent_id.s), "%s", w->home);
        mu_pairs_add(&out->volumes, "data", "volume-1");
    }
    out->app = app;
}

static size_t stored_size(void *arg, const struct job *job)
{
    (void)arg;
    return 1000 + (job->description != NULL ? strlen(job->description) : 0);
}

static int
query_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct world *w = arg;
    if (type == MU_Q_AGENTS) {
        cb(cb_arg, &(struct mu_agent_row){.hostname = "a1",
                                          .connected = true,
                                          .registered_ms = 1,
                                          .reregistered_ms = 1});
    }
    if (type == MU_Q_ROLES && w->has_quota) {
        struct mu_resource no_cpus = {
            .name = (char[]){"cpus"}, .role = (char[]){"*"}, .type = MU_VALUE_SCALAR};
        const struct mu_resources limit = {.v = &no_cpus, .count = 1}, none = {0};
        cb(cb_arg,
           &(struct mu_role_row){.name = "*", .limit = &limit, .reserved = &none});
    }
    if (key == NULL && ((type == MU_Q_AGENTS && w->a2 == A2_RECOVERED) ||
                        (type == MU_Q_UNREACHABLE_AGENTS && w->a2 == A2_UNREACHABLE))) {
        cb(cb_arg, &(struct mu_agent_row){.hostname = "a2"});
    }
    return 0;
}

void let_master_answer(struct world *w)
{
    w->cfg.lookups.query_master = query_master;
}

void store_silently(struct world *w)
{
    for (size_t i = 0; i < w->commit.record_count; i++) {
        const struct jobs_record *rec = &w->commit.records[i];
        char key[JOBS_KEY_MAX];
        jobs_record_key(rec, key);
        free(mu_omap_remove(&w->store, key));
        if (!rec->remove) {
            MU_AUTO_BUF(json, 1 << 20);
            jobs_record_encode(&json, rec);
            mu_omap_put(&w->store, key, mu_buf_take(&json));
        }
    }
}

static void drop_commit(struct world *w)
{
    struct jobs_effects one = {mu_xmemdup(&w->commit, sizeof(w->commit)), 1, 1};
    w->commit = (struct jobs_effect){0};
    jobs_effects_release(&one);
}

static void on_send(struct world *w, struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->task_count; i++) {
        const struct mu_task_info *t = msg->tasks[i];
        char key[JOBS_KEY_MAX];
        (void)snprintf(key, sizeof(key), "runs/%s/%s",
                       mu_pairs_get(&t->command.env, "METRONOME_JOB_ID"),
                       mu_pairs_get(&t->command.env, "METRONOME_JOB_RUN_ID"));
        assert_has(mu_omap_get(&w->store, key), t->id.s);
        assert_non_null(mu_omap_get(&w->store, "framework"));
        MU_VEC_PUSH(&w->tasks, mu_task_info_ref(t));
    }
    if (msg->status_count > 0) {
        w->asked = msg->statuses[0].task_id;
    }
    if (msg->type != MU_MSG_SUBSCRIBE) {
        assert_string_equal(msg->framework_id.s, "f-1");
    }
    struct mu_msg *last = &w->last[msg->type];
    w->sent[msg->type]++;
    mu_msg_release(last);
    mu_msg_move(last, msg);
}

static void on_reply(struct world *w, const struct job_result *r)
{
    assert_int_equal(w->status, NO_REPLY);
    w->status = r->status;
    w->version_ms = r->version_ms;
    (void)snprintf(w->text, sizeof(w->text), "%s", r->text != NULL ? r->text : "");
    (void)snprintf(w->path, sizeof(w->path), "%s", r->path != NULL ? r->path : "");
    (void)snprintf(w->run_id, sizeof(w->run_id), "%s", r->run != NULL ? r->run->id : "");
}

void step_once(struct world *w, struct jobs_event ev)
{
    struct jobs_effects all = {0};
    struct mu_error err;
    ev.now = w->now;
    jobs_machine_step(w->m, &ev, &all);
    if (!w->is_large && jobs_machine_check(w->m, &err) < 0) {
        fail_msg("%s", err.text);
    }
    for (size_t i = 0; i < all.count; i++) {
        struct jobs_effect *fx = &all.v[i];
        if (fx->type == JOBS_FX_COMMIT) {
            assert_int_equal(w->commit.type, 0);
            w->commits++;
            if (fx->record_count > w->largest_commit) {
                w->largest_commit = fx->record_count;
            }
            w->commit = *fx;
            *fx = (struct jobs_effect){0};
        } else if (fx->type == JOBS_FX_SEND) {
            on_send(w, &fx->msg);
        } else if (fx->type == JOBS_FX_REPLY) {
            on_reply(w, &fx->result);
        } else if (fx->type == JOBS_FX_ABDICATE) {
            w->has_abdicated = true;
        }
    }
    jobs_effects_release(&all);
}

static void answer_once(struct world *w, int status)
{
    uint64_t token = w->commit.token;
    assert_int_equal(w->commit.type, JOBS_FX_COMMIT);
    if (status == 0) {
        store_silently(w);
    }
    drop_commit(w);
    step_once(w, (struct jobs_event){.type = JOBS_EV_COMMITTED,
                                     .token = token,
                                     .status = status,
                                     .text = "the disk is full"});
}

/* Do what the machine asks for without a delay. */
static void settle(struct world *w)
{
    for (int rounds = 0; rounds < 10000; rounds++) {
        if (w->commit.type != 0 && !w->holds_commits) {
            answer_once(w, 0);
        } else if (jobs_machine_deadline_ms(w->m) <= w->now.mono_ms) {
            step_once(w, (struct jobs_event){.type = JOBS_EV_TICK});
        } else {
            return;
        }
    }
    fail_msg("the machine does not come to rest");
}

void step(struct world *w, struct jobs_event ev)
{
    step_once(w, ev);
    settle(w);
}

void answer_commit(struct world *w, int status)
{
    answer_once(w, status);
    settle(w);
}

static void receive(struct world *w, struct mu_msg *msg)
{
    step(w, (struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = msg});
    mu_msg_release(msg);
}

static void confirm_subscription(struct world *w)
{
    struct mu_msg msg = {.type = MU_MSG_SUBSCRIBED, .framework_id = {"f-1"}};
    if (w->last[MU_MSG_SUBSCRIBE].type != 0) {
        mu_msg_release(&w->last[MU_MSG_SUBSCRIBE]);
        receive(w, &msg);
    }
}

void pass_time(struct world *w, uint64_t ms)
{
    uint64_t end_ms = w->now.mono_ms + ms;
    while (w->now.mono_ms < end_ms) {
        uint64_t at_ms = jobs_machine_deadline_ms(w->m);
        uint64_t by_ms = (at_ms < end_ms ? at_ms : end_ms) - w->now.mono_ms;
        w->now.mono_ms += by_ms;
        w->now.wall_ms += (int64_t)by_ms;
        settle(w);
    }
}

void fail_over(struct world *w, uint64_t gap_ms)
{
    if (w->m != NULL) {
        step_once(w, (struct jobs_event){.type = JOBS_EV_STOP});
    }
    jobs_machine_destroy(w->m);
    drop_commit(w);
    w->holds_commits = false;
    w->now.wall_ms += (int64_t)gap_ms;
    w->now.mono_ms = 7 * ++w->cfg.seed; /* another host's */
    w->m = jobs_machine_create(&w->cfg);
    step(w, (struct jobs_event){.type = JOBS_EV_START, .epoch = w->cfg.seed});
    step(w, (struct jobs_event){.type = JOBS_EV_CONNECTED});
    mu_omap_foreach (e, &w->store) {
        struct jobs_record rec;
        struct mu_error err;
        if (w->damaged != NULL && strcmp(e->key, w->damaged) == 0) {
            continue;
        }
        if (jobs_record_decode(e->key, e->value, strlen(e->value), &rec, &err) < 0) {
            fail_msg("%s: %s", e->key, err.text);
        }
        step(w, (struct jobs_event){.type = JOBS_EV_ENTRY, .record = &rec});
        jobs_record_release(&rec);
    }
    step(w, (struct jobs_event){.type = JOBS_EV_LOADED,
                                .is_restored = w->is_restored,
                                .is_damaged = w->damaged != NULL});
    while (jobs_view_status(w->m) == MU_E_UNAVAILABLE) {
        step(w, (struct jobs_event){.type = JOBS_EV_TICK});
    }
    confirm_subscription(w);
}

static enum job_good
last_good(void *arg, const struct job *stored, const struct job **out_earlier)
{
    const struct world *w = arg;
    (void)stored;
    if (w->good == JOB_GOOD_IS_EARLIER) {
        *out_earlier = w->earlier;
    }
    return w->good;
}

int world_setup(void **state)
{
    struct world *w = MU_NEW(struct world);
    w->zones = cron_zones_create(NULL);
    w->now.wall_ms = NOON_MS + 30 * SECOND;
    w->cfg = jobs_config_defaults();
    w->cfg.load_at_once = 5;
    w->cfg.lookups = (struct jobs_lookups){.arg = w,
                                           .zone = find_zone,
                                           .resolve = resolve,
                                           .last_good = last_good,
                                           .stored_size = stored_size};
    fail_over(w, 0);
    *state = w;
    return 0;
}

int world_teardown(void **state)
{
    struct world *w = *state;
    jobs_machine_destroy(w->m);
    drop_commit(w);
    cron_zones_destroy(w->zones);
    mu_omap_foreach (e, &w->store) {
        free(e->value);
    }
    mu_omap_release(&w->store);
    for (size_t i = 0; i < MU_MSG_TYPE_COUNT; i++) {
        mu_msg_release(&w->last[i]);
    }
    for (size_t i = 0; i < w->tasks.count; i++) {
        mu_task_info_unref(w->tasks.v[i]);
    }
    MU_VEC_RELEASE(&w->tasks);
    free(w);
    return 0;
}

/* ---- commands ---- */

struct job *job_named(const char *id)
{
    struct job *job = job_create();
    struct mu_app *task = mu_app_create();
    char path[JOB_ID_MAX + 2];
    job_path(id, path);
    mu_text_set(&task->id, path);
    mu_text_set(&task->cmd, "true");
    mu_app_clear_ports(task);
    task->instances = 1;
    task->cpus_milli = 1000;
    task->mem_milli = 32000;
    task->max_launch_delay_ms = 5 * SECOND;
    job->id = mu_xstrdup(id);
    job->task = task;
    job->restart.delay_ms = SECOND;
    return job;
}

struct job *job_every_minute(const char *id, enum job_overlap overlap)
{
    struct job *job = job_named(id);
    job->schedule = (struct job_schedule){.id = mu_xstrdup("often"),
                                          .cron = mu_xstrdup("* * * * *"),
                                          .timezone = mu_xstrdup("UTC"),
                                          .starting_deadline_ms = 40 * SECOND,
                                          .overlap = overlap,
                                          .is_enabled = true};
    return job;
}

struct job *job_after(const char *id, const char *parent, const char *other_parent)
{
    struct job *job = job_named(id);
    mu_strings_add(&job->dependencies, parent);
    if (other_parent != NULL) {
        mu_strings_add(&job->dependencies, other_parent);
    }
    return job;
}

int command(struct world *w, struct job_command cmd)
{
    w->status = NO_REPLY;
    step(w, (struct jobs_event){.type = JOBS_EV_COMMAND, .command = &cmd, .token = 1});
    confirm_subscription(w);
    return w->status;
}

int put(struct world *w, struct job *job)
{
    const struct job *jobs[] = {job};
    int status = command(
        w, (struct job_command){.type = JOB_CMD_PUT, .jobs = jobs, .job_count = 1});
    job_unref(job);
    return status;
}

int start(struct world *w, const char *id)
{
    return command(w, (struct job_command){.type = JOB_CMD_START, .job_id = id});
}

int stop(struct world *w, const char *id, const char *run_id, bool force)
{
    return command(
        w, (struct job_command){
               .type = JOB_CMD_STOP, .job_id = id, .run_id = run_id, .force = force});
}

int delete_job(struct world *w, const char *id, bool force)
{
    return command(w,
                   (struct job_command){
                       .type = JOB_CMD_PUT, .ids = &id, .id_count = 1, .force = force});
}

/* ---- the master ---- */

size_t offer_as(struct world *w, int cpus, struct mu_offer how)
{
    size_t before = w->tasks.count;
    struct mu_msg msg = {.type = MU_MSG_OFFERS};
    (void)snprintf(how.id.s, sizeof(how.id.s), "o%zu", ++w->offers);
    how.hostname = how.agent_id.s;
    assert_int_equal(
        mu_resources_add_scalar(&how.resources, "cpus", "*", (int64_t)cpus * 1000, NULL),
        0);
    assert_int_equal(mu_resources_add_scalar(&how.resources, "mem", "*", 100000000, NULL),
                     0);
    mu_msg_add_offer(&msg, &how);
    mu_resources_release(&how.resources);
    receive(w, &msg);
    return w->tasks.count - before;
}

size_t offer(struct world *w, int cpus)
{
    return offer_as(w, cpus,
                    (struct mu_offer){.agent_id = {"a1"},
                                      .abilities = MU_ABILITIES | MU_GETS_SECRETS});
}

const struct mu_task_info *last_task(const struct world *w)
{
    assert_true(w->tasks.count > 0);
    return w->tasks.v[w->tasks.count - 1];
}

void send_status(struct world *w, const struct mu_task_info *t, struct mu_task_status s)
{
    struct mu_msg msg = {.type = MU_MSG_UPDATE};
    s.task_id = t->id;
    s.agent_id = t->agent_id;
    mu_msg_add_status(&msg, &s);
    receive(w, &msg);
}

void agent_says(struct world *w,
                const struct mu_task_info *t,
                uint32_t state,
                const char *message)
{
    struct mu_task_status s = {
        .state = state, .source = MU_SOURCE_EXECUTOR, .uuid = {"u"}};
    (void)snprintf(s.message, sizeof(s.message), "%s", message);
    send_status(w, t, s);
}

void master_says(struct world *w, const struct mu_task_info *t, uint32_t state)
{
    send_status(
        w, t, (struct mu_task_status){.state = state, .reason = "REASON_RECONCILIATION"});
}

const struct mu_task_info *launch(struct world *w)
{
    assert_int_equal(offer(w, 8), 1);
    agent_says(w, last_task(w), MU_TASK_RUNNING, "");
    return last_task(w);
}

void run_to_end(struct world *w, uint32_t state)
{
    agent_says(w, launch(w), state,
               state == MU_TASK_FINISHED ? "" : "exited with status 3");
}

/* ---- views ---- */

struct run_search {
    size_t index;
    struct seen_run run;
};

static void on_run(void *arg, const struct job_run_row *row)
{
    struct run_search *s = arg;
    if (s->index-- != 0) {
        return;
    }
    const struct job_task_row *t =
        row->task_count > 0 ? &row->tasks[row->task_count - 1] : NULL;
    struct seen_run *r = &s->run;
    *r = (struct seen_run){.state = row->state,
                           .cause = row->cause,
                           .attempts = row->attempts,
                           .is_stopped_by_user = row->is_stopped_by_user,
                           .missed_count = row->missed_count,
                           .exit_status =
                               t != NULL && t->has_exited ? t->exit_status : -1};
    (void)snprintf(r->id, sizeof(r->id), "%s", row->id);
    (void)snprintf(r->reason, sizeof(r->reason), "%s",
                   row->reason != NULL ? row->reason : "");
    (void)snprintf(r->quota, sizeof(r->quota), "%s",
                   row->quota != NULL ? row->quota : "");
    (void)snprintf(r->waits_for, sizeof(r->waits_for), "%s",
                   row->waits_for != NULL ? row->waits_for : "");
}

size_t count_runs(const struct world *w, const char *job_id)
{
    struct run_search s = {.index = SIZE_MAX};
    int count = jobs_view_runs(w->m, job_id, NULL, SIZE_MAX, on_run, &s);
    assert_true(count >= 0);
    return (size_t)count;
}

struct seen_run run_at(const struct world *w, const char *job_id, size_t index)
{
    struct run_search s = {.index = index};
    assert_true(jobs_view_runs(w->m, job_id, NULL, SIZE_MAX, on_run, &s) > (int)index);
    return s.run;
}

struct job_search {
    struct world *w;
    struct job_row row;
};

static void on_job(void *arg, const struct job_row *row)
{
    struct job_search *s = arg;
    s->row = *row;
    (void)snprintf(s->w->text, sizeof(s->w->text), "%s",
                   row->waits_for != NULL ? row->waits_for : "");
}

struct job_row job_row_of(struct world *w, const char *id)
{
    struct job_search s = {.w = w};
    assert_int_equal(jobs_view_job(w->m, id, on_job, &s), 1);
    return s.row;
}

void assert_has(const char *text, const char *part)
{
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("'%s' is not in '%s'", part, text != NULL ? text : "(nothing)");
    }
}

/* A user creates, changes, starts, stops and deletes jobs, with one command for each job
 * at a time. Meanwhile wall clocks jump, hosts are lost, and an operator marks agents as
 * gone, also some that still run. */
#include "jobs.h"

/* The schedules go on for this long after the faults. */
#define QUIET_MS (4u * 60 * 1000)

static uint64_t one_of(struct sim *s, uint64_t a, uint64_t b, uint64_t c)
{
    const uint64_t values[] = {a, b, c};
    return values[sim_rand(s, 0, 2)];
}

/* ---- definitions ---- */

static void choose_schedule(struct sim *s, struct job_schedule *out)
{
    static const char *const lines[] = {"* * * * *", "*/2 * * * *", "* 0-23 * * *",
                                        "1-59/3 1-3 * * *"};
    *out = (struct job_schedule){
        .id = mu_xstrdup("often"),
        .cron = mu_xstrdup(lines[sim_rand(s, 0, MU_COUNT_OF(lines) - 1)]),
        .timezone = mu_xstrdup(sim_rand(s, 0, 2) == 0 ? "UTC" : "Changing"),
        .starting_deadline_ms = one_of(s, 10000, 90000, 900000),
        .overlap = (uint32_t)one_of(s, JOB_ALLOW, JOB_FORBID, JOB_REPLACE),
        .is_enabled = sim_rand(s, 0, 9) > 0,
    };
}

static struct mu_app *make_task(struct sim *s, const struct job_slot *slot)
{
    char path[JOB_ID_MAX + 2];
    job_path(slot->id, path);
    struct mu_app *task = mu_app_create();
    mu_text_set(&task->id, path);
    task->cmd = mu_xasprintf("job %zu", s->jobs->versions.count);
    if (sim_rand(s, 0, 1) == 0) {
        task->has_container = true;
        task->container_type = MU_CONTAINER_DOCKER;
        mu_text_set(&task->image, "tool");
    }
    task->cpus_milli = 100;
    task->mem_milli = 64000;
    task->max_launch_delay_ms = 20000;
    return task;
}

static struct job_version *make_version(struct sim *s, size_t k, struct job_slot *slot)
{
    struct job *job = job_create();
    job->id = mu_xstrdup(slot->id);
    job->task = make_task(s, slot);
    for (size_t i = 0; i < s->jobs->slot_count; i++) {
        if ((slot->parents >> i & 1) != 0) {
            mu_strings_add(&job->dependencies, s->jobs->slots[i].id);
        }
    }
    if (s->faults_over) {
        job->restart.delay_ms = 1000; /* the last version only runs by hand */
    } else {
        if (slot->stored != NULL && sim_rand(s, 0, 1) == 0) {
            job_schedule_copy(&job->schedule, &slot->stored->job->schedule);
        } else if (slot->parents == 0 && sim_rand(s, 0, 9) > 0) {
            choose_schedule(s, &job->schedule);
        }
        job->time_limit_ms = one_of(s, 0, 0, sim_rand(s, 5, 90) * 1000);
        job->restart.delay_ms = one_of(s, 1000, 1000, 8000);
        job->restart.is_on_failure = sim_rand(s, 0, 2) == 0;
    }
    if (job->restart.is_on_failure) {
        job->restart.has_retries = sim_rand(s, 0, 3) > 0;
        job->restart.retries = job->restart.has_retries ? (uint32_t)sim_rand(s, 0, 3) : 0;
        job->restart.active_deadline_ms = one_of(s, 0, 0, 45000);
    }
    struct job_version *v = MU_NEW(struct job_version);
    v->job = job;
    v->number = s->jobs->versions.count;
    v->slot = (size_t)(slot - s->jobs->slots);
    v->asked_ms = sim_master_now(s, k).wall_ms;
    if (job->schedule.is_enabled && cron_parse(job->schedule.cron, &v->line, NULL) < 0) {
        sim_fail(s, "the line '%s' is refused", job->schedule.cron);
    }
    MU_VEC_PUSH(&s->jobs->versions, v);
    return v;
}

/* ---- commands ---- */

size_t sim_jobs_leader(const struct sim *s)
{
    for (size_t k = 0; k < s->master_count; k++) {
        if (sim_leads(s, k) && !sim_is_cut(s, k) &&
            jobs_view_status(s->jobs->processes[k].machine) == 0) {
            return k;
        }
    }
    return MASTERS_MAX;
}

static void send_command(struct sim *s,
                         size_t k,
                         struct job_slot *slot,
                         const struct job_command *cmd)
{
    slot->token = ++s->command_token;
    slot->asked = k;
    slot->type = cmd->type;
    slot->is_unsure = false;
    sim_note(s, "the user sends command %u for %s %s%s", cmd->type, slot->id,
             cmd->run_id != NULL ? cmd->run_id : "", cmd->force ? " with force" : "");
    struct jobs_event ev = {
        .type = JOBS_EV_COMMAND, .token = slot->token, .command = cmd};
    sim_jobs_step(s, k, &ev);
}

static void put_job(struct sim *s, size_t k, struct job_slot *slot)
{
    slot->wanted = make_version(s, k, slot);
    const struct job *jobs[] = {slot->wanted->job};
    send_command(
        s, k, slot,
        &(struct job_command){.type = JOB_CMD_PUT, .jobs = jobs, .job_count = 1});
}

static void delete_job(struct sim *s, size_t k, struct job_slot *slot)
{
    const char *ids[] = {slot->id};
    const struct job_command cmd = {
        .type = JOB_CMD_PUT, .ids = ids, .id_count = 1, .force = sim_rand(s, 0, 1) == 0};
    slot->wanted = NULL;
    slot->may_go = true;
    slot->may_lose_runs = slot->may_lose_runs || cmd.force;
    send_command(s, k, slot, &cmd);
}

/* Without an answer, the user repeats the command with the same id. */
static void start_run(struct sim *s, size_t k, struct job_slot *slot)
{
    if (!slot->is_unsure || slot->type != JOB_CMD_START) {
        (void)snprintf(slot->run_id, sizeof(slot->run_id), "20260101000000h%04u",
                       (unsigned)(++s->commands % 10000));
    }
    send_command(s, k, slot,
                 &(struct job_command){
                     .type = JOB_CMD_START, .job_id = slot->id, .run_id = slot->run_id});
}

static void stop_run(struct sim *s, size_t k, struct run_truth *r, bool force)
{
    struct job_slot *slot = &s->jobs->slots[r->version->slot];
    if (slot->token != 0) {
        return;
    }
    r->is_stopped = true;
    r->is_forced = r->is_forced || force;
    memcpy(slot->run_id, r->record.run_id, sizeof(slot->run_id));
    const struct job_command cmd = {
        .type = JOB_CMD_STOP, .job_id = slot->id, .run_id = slot->run_id, .force = force};
    send_command(s, k, slot, &cmd);
}

void sim_jobs_reply(struct sim *s, uint64_t token, const struct job_result *result)
{
    for (struct job_slot *slot = s->jobs->slots; slot < s->jobs->slots + JOBS_MAX;
         slot++) {
        if (slot->token != token) {
            continue;
        }
        sim_note(s, "the user is answered %d for %s: %s", result->status, slot->id,
                 result->text != NULL ? result->text : "");
        slot->token = 0;
        if (result->status == 0) {
            s->acknowledged++;
            sim_jobs_check_answer(s, slot);
        }
        if (slot->type == JOB_CMD_PUT && result->status == 0) {
            slot->acknowledged = s->jobs->versions.count;
            slot->may_go = slot->may_lose_runs = false;
        } else if (slot->type == JOB_CMD_PUT && slot->wanted != NULL) {
            slot->wanted->is_refused = result->status != MU_E_UNKNOWN_OUTCOME;
        }
        slot->is_unsure = result->status == MU_E_UNKNOWN_OUTCOME ||
                          (result->status == 0 && sim_chance(s, s->faults.lost_reply));
    }
}

void sim_jobs_unanswered(struct sim *s, size_t k)
{
    for (struct job_slot *slot = s->jobs->slots; slot < s->jobs->slots + JOBS_MAX;
         slot++) {
        if (slot->token != 0 && slot->asked == k) {
            slot->token = 0;
            slot->is_unsure = true;
        }
    }
}

static struct run_truth *an_active_run(struct sim *s)
{
    struct run_truth *chosen = NULL;
    uint64_t seen = 0;
    mu_omap_foreach (e, &s->jobs->runs) {
        if (sim_run_is_active(e->value) && sim_rand(s, 0, seen++) == 0) {
            chosen = e->value;
        }
    }
    return chosen;
}

static void on_job_user(struct sim *s, struct event *e)
{
    (void)e;
    if (s->user_off) {
        return;
    }
    struct job_slot *slot = &s->jobs->slots[sim_rand(s, 0, s->jobs->slot_count - 1)];
    sim_later(s, sim_rand(s, 1, slot->stored == NULL ? 3000 : s->user_pause_ms), "user",
              on_job_user);
    size_t k = sim_jobs_leader(s);
    if (k == MASTERS_MAX || slot->token != 0) {
        return;
    }
    uint64_t roll = sim_rand(s, 0, 11);
    if (slot->stored == NULL || roll < 3) {
        put_job(s, k, slot);
    } else if (roll < 8 || (slot->is_unsure && slot->type == JOB_CMD_START)) {
        start_run(s, k, slot);
    } else if (roll < 11) {
        struct run_truth *r = an_active_run(s);
        if (r != NULL) {
            stop_run(s, k, r, roll == 10);
        }
    } else {
        delete_job(s, k, slot);
    }
}

/* ---- hosts and clocks ---- */

static void on_host_back(struct sim *s, struct event *e)
{
    if (!s->agents[e->agent].up) {
        sim_agent_start(s, e->agent);
    }
}

static void on_expelled(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        sim_agent_lose(s, e->agent, true);
        sim_later(s, 5000, "host_back", on_host_back)->agent = e->agent;
    }
}

void sim_jobs_expelled(struct sim *s, size_t i, const char *why)
{
    if (s->jobs == NULL || mu_omap_get(&s->jobs->gone, sim_agent_id(s, i).s) == NULL) {
        sim_fail(s, "agent %zu shuts down unexpectedly: %s", i, why);
    }
    sim_agent_later(s, i, 0, "expelled", on_expelled);
}

/* The agent of the run's last attempt, or NULL. */
static const char *agent_of(const struct run_truth *r)
{
    const struct jobs_run_record *run = r != NULL ? &r->record.run : NULL;
    return run != NULL && run->task_count > 0 ? run->tasks[run->task_count - 1].agent_id
                                              : NULL;
}

void sim_jobs_mark_gone(struct sim *s, size_t k, const char *agent_id)
{
    struct mu_order o = {.type = MU_ORDER_MARK_GONE};
    (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "%s", agent_id);
    mu_omap_put(&s->jobs->gone, agent_id, s);
    sim_note(s, "an operator marks agent %s gone", agent_id);
    struct master_event ev = {
        .type = MASTER_EV_ORDER, .token = ++s->command_token, .order = &o};
    sim_master_step(s, k, &ev);
}

static int64_t a_jump(struct sim *s)
{
    uint64_t most = one_of(s, 5000, 300000, 7200000);
    s->jobs->counts.jumps++;
    return (int64_t)sim_rand(s, 0, 2 * most) - (int64_t)most;
}

static void on_job_faults(struct sim *s, struct event *e)
{
    (void)e;
    if (s->faults_over) {
        return;
    }
    sim_later(s, sim_rand(s, 1, 10000), "job_faults", on_job_faults);
    if (sim_chance(s, s->jobs->clock_jump)) {
        int64_t by = a_jump(s);
        s->now.wall_ms += by;
        sim_note(s, "all wall clocks jump by %lld ms", (long long)by);
    }
    if (sim_chance(s, s->jobs->clock_skew)) {
        size_t k = sim_rand(s, 0, s->master_count - 1);
        s->masters[k].skew_ms = sim_rand(s, 0, 2) == 0 ? 0 : a_jump(s);
        sim_note(s, "the wall clock of master %zu is off by %lld ms", k,
                 (long long)s->masters[k].skew_ms);
    }
    if (sim_chance(s, s->jobs->host_lost)) {
        size_t i = sim_rand(s, 0, s->agent_count - 1);
        s->jobs->counts.lost_hosts++;
        sim_agent_lose(s, i, sim_rand(s, 0, 1) == 0);
        sim_later(s, sim_rand(s, 1000, 240000), "host_back", on_host_back)->agent = i;
    }
    size_t k = sim_jobs_leader(s);
    if (sim_chance(s, s->jobs->marked_gone) && k != MASTERS_MAX) {
        const char *agent_id = agent_of(an_active_run(s));
        if (agent_id != NULL) {
            sim_jobs_mark_gone(s, k, agent_id);
        }
    }
}

/* ---- the beginning and the end ---- */

static void choose_job_faults(struct sim *s)
{
    static const struct faults none = {0};
    struct sim_jobs *j = s->jobs;
    uint32_t *const chances[] = {&j->clock_jump, &j->clock_skew, &j->host_lost,
                                 &j->marked_gone, &j->fault_at_commit};
    j->is_calm = memcmp(&s->faults, &none, sizeof(none)) == 0 && s->seed % 2 == 0;
    for (size_t i = 0; i < MU_COUNT_OF(chances) && !j->is_calm; i++) {
        *chances[i] = sim_rand(s, 0, 1) == 0 ? 0 : (uint32_t)sim_rand(s, 1, 60000);
    }
    j->has_drains = !j->is_calm && sim_rand(s, 0, 2) == 0;
    if (j->has_drains) {
        sim_operator_start(s);
    }
}

void sim_jobs_begin(struct sim *s)
{
    struct sim_jobs *j = s->jobs = MU_NEW(struct sim_jobs);
    mu_omap_init(&j->runs);
    mu_omap_init(&j->gone);
    choose_job_faults(s);
    /* It is 01:55 in the zone, whose clock changes twice within the run. */
    s->now.wall_ms = INT64_C(1774745700000) + (int64_t)sim_rand(s, 0, 59999);
    int32_t shift_s =
        (int32_t)one_of(s, 180, 1800, 3600) * (sim_rand(s, 0, 1) == 0 ? 1 : -1);
    j->changes[0] = (struct cron_change){1774746000, 3600 + shift_s};
    j->changes[1] = (struct cron_change){1774746000 + 420, 3600};
    j->zone = (struct cron_zone){
        .first_offset_s = 3600, .changes = j->changes, .change_count = 2};
    j->slot_count = sim_rand(s, 1, JOBS_MAX);
    for (size_t i = 0; i < j->slot_count; i++) {
        (void)snprintf(j->slots[i].id, sizeof(j->slots[i].id),
                       i % 2 == 0 ? "job%u" : "shop.job%u", (unsigned)i);
        j->slots[i].parents =
            sim_rand(s, 0, 2) == 0 ? 0 : (unsigned)sim_rand(s, 0, (1u << i) - 1);
    }
    s->user_pause_ms = one_of(s, 10000, 40000, 300000);
    sim_later(s, 1000, "user", on_job_user);
    sim_later(s, 5000, "job_faults", on_job_faults);
}

static bool is_some_agent(const struct sim *s, const char *id)
{
    for (size_t i = 0; i < s->agent_count; i++) {
        if (!s->agents[i].up || strcmp(sim_agent_id(s, i).s, id) == 0) {
            return true;
        }
    }
    return false;
}

/* A run may wait for an agent that never returns, until people say so. If the master has
 * forgotten that agent, only force ends the run. A master does so at a failover with the
 * registry `in_memory`, and when a new agent has taken the old one's address. */
static void give_up_lost_hosts(struct sim *s, size_t k)
{
    mu_omap_foreach (e, &s->jobs->runs) {
        struct run_truth *r = e->value;
        if (r->is_removed || r->record.run.state != JOB_RUN_ACTIVE ||
            agent_of(r) == NULL || is_some_agent(s, agent_of(r))) {
            continue;
        }
        mu_auto_free char *key = mu_xasprintf("agents/%s", agent_of(r));
        if (mu_omap_get(&s->shared[STORE_MASTER].map, key) == NULL &&
            mu_omap_get(&s->jobs->gone, agent_of(r)) != NULL) {
            stop_run(s, k, r, true);
        } else {
            sim_jobs_mark_gone(s, k, agent_of(r));
        }
    }
}

/* What is not over yet, or NULL. */
static const char *unsettled(const struct sim *s)
{
    mu_omap_foreach (e, &s->jobs->runs) {
        if (sim_run_is_active(e->value)) {
            return e->key;
        }
    }
    for (size_t i = 0; i < s->jobs->executions.count; i++) {
        if (s->jobs->executions.v[i]->container->running) {
            return s->jobs->executions.v[i]->container->task.s;
        }
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        if (!s->agents[i].up || sim_pending_updates(s, i) > 0) {
            return "the acknowledgement of an agent's updates";
        }
    }
    return sim_jobs_leader(s) == MASTERS_MAX ? "the election" : NULL;
}

static void pass_time(struct sim *s)
{
    sim_run_until(s, s->now.mono_ms + 20000);
    if (sim_jobs_leader(s) != MASTERS_MAX && !s->failed) {
        give_up_lost_hosts(s, sim_jobs_leader(s));
    }
}

/* Let the user give this command for each job, and wait until all is over. */
static void for_each_job(struct sim *s,
                         void (*command)(struct sim *, size_t, struct job_slot *))
{
    size_t next = 0;
    while (!s->failed && (next < s->jobs->slot_count || unsettled(s) != NULL)) {
        struct job_slot *slot = &s->jobs->slots[next % JOBS_MAX];
        if (s->now.mono_ms > CONVERGE_TIME_MS) {
            sim_fail(s, "this never ends: %s",
                     unsettled(s) != NULL ? unsettled(s) : "a command");
        } else if (next < s->jobs->slot_count && slot->token == 0 &&
                   sim_jobs_leader(s) != MASTERS_MAX) {
            slot->is_unsure = false;
            command(s, sim_jobs_leader(s), slot);
            sim_run_until(s, s->now.mono_ms + 1000);
            next++;
        } else {
            pass_time(s);
        }
    }
}

void sim_jobs_finish(struct sim *s)
{
    while (!s->failed && s->now.mono_ms < FAULT_TIME_MS + QUIET_MS) {
        pass_time(s);
    }
    for_each_job(s, put_job);   /* takes its schedule away */
    for_each_job(s, start_run); /* must succeed */
    if (!s->failed) {
        sim_jobs_check_end(s, sim_jobs_leader(s));
    }
    if (!s->failed && s->seed % 3 == 0) {
        sim_jobs_disaster(s);
    }
}

void sim_jobs_count(const struct sim *s, struct job_counts *sum)
{
    if (s->jobs != NULL) {
        const struct job_counts *c = &s->jobs->counts;
        sum->due_times += c->due_times;
        sum->missed_times += c->missed_times;
        sum->retries += c->retries;
        sum->rounds += c->rounds;
        sum->jumps += c->jumps;
        sum->lost_hosts += c->lost_hosts;
        sum->gone += s->jobs->gone.count;
    }
}

void sim_jobs_print(const struct job_counts *sum)
{
    if (sum->due_times > 0) {
        printf("jobs: %zu due times, %zu of them missed, %zu retries, %zu runs after "
               "parents, %zu jumps of clocks, %zu lost hosts, %zu agents marked gone\n",
               sum->due_times, sum->missed_times, sum->retries, sum->rounds, sum->jumps,
               sum->lost_hosts, sum->gone);
    }
}

void sim_jobs_release(struct sim *s)
{
    struct sim_jobs *j = s->jobs;
    if (j == NULL) {
        return;
    }
    for (size_t k = 0; k < MASTERS_MAX; k++) {
        jobs_machine_destroy(j->processes[k].machine);
    }
    for (size_t i = 0; i < j->versions.count; i++) {
        job_unref(j->versions.v[i]->job);
        cron_line_destroy(j->versions.v[i]->line);
        free(j->versions.v[i]);
    }
    for (size_t i = 0; i < j->executions.count; i++) {
        free(j->executions.v[i]);
    }
    mu_omap_foreach (e, &j->runs) {
        struct run_truth *r = e->value;
        jobs_record_release(&r->record);
        free(r->executions.v);
        free(r);
    }
    mu_omap_release(&j->runs);
    mu_omap_release(&j->gone);
    free(j->versions.v);
    free(j->executions.v);
    free(j);
}

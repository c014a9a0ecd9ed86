/* A job with FORBID is due every minute, and most of its runs take longer. Then all
 * masters die. Their registry is lost, or goes back to a copy that lacks the active run.
 * The rules: no two runs overlap, none is stopped, and the schedule goes on. */
#include "jobs.h"

#define MINUTE_MS UINT64_C(60000)

static void on_dump_done(struct sim *s, struct event *e)
{
    sim_container_end(s, e->agent, sim_container(s, e->agent, e->id.s), 0, "by itself");
}

void sim_jobs_check_dump(struct sim *s, size_t i, struct container *c)
{
    struct execution *last = &s->jobs->last_dump;
    if (last->container != NULL && last->container->running) {
        sim_fail(s, "the tasks %s and %s overlap", last->container->task.s, c->task.s);
    }
    *last = (struct execution){.container = c, .agent = i, .started_at = s->now.mono_ms};
    struct event *e =
        sim_later(s, sim_rand(s, 1, 4 * MINUTE_MS), "dump_done", on_dump_done);
    e->agent = i;
    e->id = c->id;
}

static void define_dump(struct sim *s, size_t k)
{
    struct mu_app *task = mu_app_create();
    mu_text_set(&task->id, "/dump");
    mu_text_set(&task->cmd, "dump");
    task->cpus_milli = 100;
    task->mem_milli = 64000;
    struct job *job = job_create();
    job->id = mu_xstrdup("dump");
    job->task = task;
    job->schedule = (struct job_schedule){.id = mu_xstrdup("often"),
                                          .cron = mu_xstrdup("* * * * *"),
                                          .timezone = mu_xstrdup("UTC"),
                                          .starting_deadline_ms = 15 * MINUTE_MS,
                                          .overlap = JOB_FORBID,
                                          .is_enabled = true};
    const struct job *jobs[] = {job};
    const struct job_command cmd = {.type = JOB_CMD_PUT, .jobs = jobs, .job_count = 1};
    sim_jobs_step(s, k,
                  &(struct jobs_event){.type = JOBS_EV_COMMAND,
                                       .token = ++s->command_token,
                                       .command = &cmd});
    job_unref(job);
}

/* The user keeps defining the job, which changes nothing if it exists. */
static void go_on_for(struct sim *s, uint64_t span_ms)
{
    for (uint64_t end_ms = s->now.mono_ms + span_ms;
         !s->failed && s->now.mono_ms < end_ms;) {
        sim_run_until(s, s->now.mono_ms + sim_rand(s, 1, 20000));
        if (sim_jobs_leader(s) != MASTERS_MAX) {
            define_dump(s, sim_jobs_leader(s));
        }
    }
}

static void note_agent_id(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_agent_row *)row)->id);
}

/* The job would rightly wait for the hosts that the earlier faults have destroyed. */
static void remove_dead_hosts(struct sim *s, size_t k)
{
    struct mu_strings ids = {0};
    (void)master_query(s->masters[k].master, MU_Q_UNREACHABLE_AGENTS, NULL, note_agent_id,
                       &ids);
    for (size_t i = 0; i < ids.count; i++) {
        sim_jobs_mark_gone(s, k, ids.v[i]);
    }
    mu_strings_release(&ids);
}

static void copy_entries(struct store *dst, const struct store *src)
{
    sim_store_release(dst);
    mu_omap_foreach (e, &src->map) {
        const struct mu_buf *value = e->value;
        struct mu_buf *copy = MU_NEW(struct mu_buf);
        mu_buf_init(copy, value->len + 1);
        (void)mu_buf_append(copy, value->data, value->len);
        mu_omap_put(&dst->map, e->key, copy);
    }
}

void sim_jobs_disaster(struct sim *s)
{
    struct sim_jobs *j = s->jobs;
    struct store copies[STORE_COUNT] = {0};
    bool has_copy = sim_rand(s, 0, 2) > 0;
    j->has_disaster = true;
    for (size_t k = 0; k < s->master_count; k++) {
        s->masters[k].skew_ms = 0; /* nothing is due while a leader's clock is behind */
    }
    remove_dead_hosts(s, sim_jobs_leader(s));
    sim_run_until(s, s->now.mono_ms + 1000);
    go_on_for(s, sim_rand(s, 0, 1) * 2 * MINUTE_MS);
    for (size_t i = 0; i < STORE_COUNT && has_copy; i++) {
        copy_entries(&copies[i], &s->shared[i]);
    }
    go_on_for(s, sim_rand(s, 2, 5) * MINUTE_MS);

    sim_note(s, "disaster: the registries are %s", has_copy ? "older" : "lost");
    for (size_t k = 0; k < s->master_count; k++) {
        sim_master_crash(s, k);
    }
    for (size_t i = 0; i < STORE_COUNT; i++) {
        copy_entries(&s->shared[i], &copies[i]);
        sim_store_release(&copies[i]);
    }
    j->is_restored = has_copy;
    /* Nobody can wait for a host that no registry lists. The manual states this limit. */
    if (has_copy && !s->own_master_store && sim_rand(s, 0, 1) == 0) {
        s->agents[j->last_dump.agent].silent_until =
            s->now.mono_ms + sim_rand(s, 1000, 3 * MINUTE_MS);
    }
    for (size_t k = 0; k < s->master_count; k++) {
        sim_master_start(s, k);
    }
    go_on_for(s, sim_rand(s, 1, MINUTE_MS));
    size_t k = sim_jobs_leader(s);
    if (k != MASTERS_MAX && sim_rand(s, 0, 1) == 0) {
        sim_master_crash(s, k);
        sim_master_start(s, k);
    }
    uint64_t since_ms = s->now.mono_ms;
    go_on_for(s, 8 * MINUTE_MS);
    if (j->last_dump.started_at < since_ms) {
        sim_fail(s, "no run starts after the disaster");
    }
}

/* The rules for jobs, and what the containers of their runs do. */
#include "jobs.h"

#include <signal.h>

#include "records/job_json.h"

/* The longest launch that agent.c simulates. */
#define LAUNCH_MS 30000u
#define SUPERVISOR_MS 2000u /* the agent's head start at a time limit */
/* Without faults, a run starts within this time. */
#define PROMPT_MS 2000

static bool has_true_clocks(const struct sim *s)
{
    return s->jobs->counts.jumps == 0;
}

static int64_t due_after(const struct sim *s, const struct job_version *v, int64_t ms)
{
    static const struct cron_zone utc = {0};
    bool is_utc = v->line != NULL && strcmp(v->job->schedule.timezone, "UTC") == 0;
    return v->line == NULL ? INT64_MAX
                           : cron_next(v->line, is_utc ? &utc : &s->jobs->zone, ms);
}

static struct job_version *version_of(const struct sim *s, const char *cmd)
{
    return s->jobs->versions.v[strtoul(cmd + strlen("job "), NULL, 10)];
}

static struct job_slot *slot_of(const struct sim *s, const char *job_id)
{
    return &s->jobs->slots[job_id[strlen(job_id) - 1] - '0'];
}

static struct run_truth *
find_run(const struct sim *s, const char *job_id, unsigned life, const char *run_id)
{
    mu_auto_free char *key = mu_xasprintf("%s/%u/%s", job_id, life, run_id);
    return mu_omap_get(&s->jobs->runs, key);
}

struct run_truth *
sim_run_get(const struct sim *s, const struct job_slot *slot, const char *run_id)
{
    return find_run(s, slot->id, slot->life, run_id);
}

static bool is_same_job(const struct run_truth *a, const struct run_truth *b)
{
    return a->version->slot == b->version->slot && a->version->life == b->version->life;
}

static bool has_exited_with_0(const struct execution *x)
{
    return x->container->ended && x->container->exit.wait_status == 0;
}

static bool is_past_limit(const struct sim *s, const struct execution *x)
{
    uint64_t limit_ms = x->run->version->job->time_limit_ms;
    return limit_ms != 0 && s->now.mono_ms >= x->started_at + limit_ms;
}

/* A container that ends in its grace period has failed, whatever its status. */
static bool has_succeeded_in_time(const struct execution *x)
{
    uint64_t limit_ms = x->run->version->job->time_limit_ms;
    return has_exited_with_0(x) &&
           (limit_ms == 0 || x->ended_at < x->started_at + limit_ms);
}

/* Only a person may let the scheduler go on as if a running container had ended. */
static bool may_be_given_up(const struct sim *s, const struct execution *x)
{
    return x->run->is_forced || mu_omap_get(&s->jobs->gone, x->agent_id.s) != NULL;
}

/* ---- each due time has one run or is counted once as missed ---- */

/* No due time of the stored schedule up to until_ms may be left out. */
static void check_no_hole(struct sim *s, const struct job_slot *slot, int64_t until_ms)
{
    int64_t from_ms =
        slot->accounted_ms > slot->begun_ms ? slot->accounted_ms : slot->begun_ms;
    int64_t due_ms = due_after(s, slot->stored, from_ms);
    if (due_ms <= until_ms) {
        sim_fail(s, "the due time %lld of %s has neither a run nor a missed row",
                 (long long)due_ms, slot->id);
    }
}

static void count_due_times(struct sim *s, struct job_slot *slot, struct run_truth *r)
{
    const struct jobs_run_record *run = &r->record.run;
    uint64_t count = run->state == JOB_RUN_MISSED ? run->missed_count : 1;
    for (; r->counted < count && !s->failed; r->counted++) {
        int64_t due_ms = due_after(
            s, slot->stored, r->counted == 0 ? run->due_ms - 1 : r->last_counted_ms);
        if ((r->counted == 0 && due_ms != run->due_ms) || due_ms > s->jobs->highest_ms ||
            due_ms < slot->earliest_ms) {
            sim_fail(s, "run %s of %s stands for a time that is not due",
                     r->record.run_id, slot->id);
        } else if (due_ms <= slot->accounted_ms) {
            sim_fail(s, "run %s of %s repeats the due time %lld", r->record.run_id,
                     slot->id, (long long)due_ms);
        }
        check_no_hole(s, slot, due_ms - 1);
        /* From here on, it is certain that the schedule has begun. */
        slot->accounted_ms = slot->begun_ms = r->last_counted_ms = due_ms;
        slot->newest = r;
        s->jobs->counts.due_times++;
    }
}

static bool
has_overlapped(const struct sim *s, const struct run_truth *r, int64_t since_ms)
{
    mu_omap_foreach (e, &s->jobs->runs) {
        const struct run_truth *other = e->value;
        if (other != r && is_same_job(r, other) &&
            (sim_run_is_active(other) || other->record.run.finished_ms >= since_ms)) {
            return true;
        }
    }
    return false;
}

/* The newest due time is caught up within its deadline, unless another run is in the
 * way. */
static void check_caught_up(struct sim *s, const struct job_slot *slot)
{
    const struct run_truth *r = slot->newest;
    const struct job_schedule *schedule = &slot->stored->job->schedule;
    if (r == NULL || r->record.run.state != JOB_RUN_MISSED || r->is_stopped ||
        !has_true_clocks(s)) {
        return;
    }
    if (s->now.wall_ms < r->last_counted_ms + (int64_t)schedule->starting_deadline_ms &&
        r->version == slot->stored &&
        (schedule->overlap == JOB_ALLOW || !has_overlapped(s, r, r->last_counted_ms))) {
        sim_fail(s, "run %s of %s is missed within its deadline: %s", r->record.run_id,
                 slot->id, r->record.run.reason);
    }
}

/* ---- dependencies ---- */

static void
note_outcome(struct sim *s, struct job_slot *slot, const struct jobs_run_record *run)
{
    slot->has_succeeded = run->state == JOB_RUN_SUCCESS;
    for (struct job_slot *child = s->jobs->slots; child < s->jobs->slots + JOBS_MAX;
         child++) {
        if (slot->has_succeeded && child->stored != NULL &&
            run->order > child->created_order) {
            child->fresh_parents |= child->parents & 1u << (slot - s->jobs->slots);
        }
    }
}

static bool is_round_complete(const struct sim *s, const struct job_slot *slot)
{
    for (size_t i = 0; i < JOBS_MAX; i++) {
        if ((slot->parents >> i & 1) != 0 && !s->jobs->slots[i].has_succeeded) {
            return false;
        }
    }
    return slot->parents != 0 && slot->fresh_parents == slot->parents;
}

static void check_round(struct sim *s, struct job_slot *slot, const char *run_id)
{
    if (!is_round_complete(s, slot)) {
        sim_fail(s, "run %s of %s starts, but not all parents have succeeded anew",
                 run_id, slot->id);
    }
    slot->fresh_parents = 0;
    s->jobs->counts.rounds++;
}

/* A complete round may only wait for the child's own runs. */
static void check_no_round_waits(struct sim *s, const struct job_slot *slot)
{
    if (!is_round_complete(s, slot)) {
        return;
    }
    mu_omap_foreach (e, &s->jobs->runs) {
        const struct run_truth *r = e->value;
        if (&s->jobs->slots[r->version->slot] == slot && sim_run_is_active(r)) {
            return;
        }
    }
    sim_fail(s, "all parents of %s have succeeded, but it has no run", slot->id);
}

/* ---- how a run ends ---- */

/* Has a user or a newer run asked for the run's end? */
static bool is_unwanted(const struct sim *s, const struct run_truth *r)
{
    mu_omap_foreach (e, &s->jobs->runs) {
        const struct run_truth *other = e->value;
        if (is_same_job(r, other) && other->first_order > r->first_order &&
            other->record.run.cause == JOB_BY_SCHEDULE &&
            other->version->job->schedule.overlap == JOB_REPLACE) {
            return true;
        }
    }
    return r->is_stopped;
}

static void check_outcome(struct sim *s, const struct run_truth *r)
{
    const struct jobs_run_record *run = &r->record.run;
    const struct job_restart *restart = &r->version->job->restart;
    size_t count = r->executions.count;
    const char *fault = NULL;
    if (run->state == JOB_RUN_SUCCESS) {
        fault = count > 0 && has_exited_with_0(r->executions.v[count - 1])
                    ? NULL
                    : "no container has succeeded";
    } else if (run->reason == NULL) {
        fault = "it gives no reason";
    } else if (run->state == JOB_RUN_MISSED) {
        fault =
            count > 0 ? "it is called missed, although an agent has executed it" : NULL;
    } else if (is_unwanted(s, r)) {
        return;
    } else if (run->task_count > 0 &&
               !mu_task_state_is_terminal(run->tasks[run->task_count - 1].state)) {
        /* The task may still run, so no retry follows. */
        fault = s->jobs->is_calm ? "its task has not" : NULL;
    } else if (s->jobs->is_calm && count > 0 &&
               has_succeeded_in_time(r->executions.v[count - 1])) {
        fault = "it is called failed, although its container has succeeded";
    } else if (restart->is_on_failure && restart->active_deadline_ms == 0 &&
               (!restart->has_retries || run->attempts <= restart->retries)) {
        fault = "it has retries left";
    }
    if (fault != NULL) {
        sim_fail(s, "run %s of %s has ended, but %s", r->record.run_id, r->record.job_id,
                 fault);
    }
}

/* ---- commits ---- */

static struct run_truth *
add_run(struct sim *s, struct job_slot *slot, const struct jobs_record *rec)
{
    struct run_truth *r = MU_NEW(struct run_truth);
    r->version = slot->stored;
    for (size_t i = 0; i < s->jobs->versions.count; i++) {
        const struct job_version *v = s->jobs->versions.v[i];
        if (&s->jobs->slots[v->slot] == slot && v->life == slot->life &&
            v->version_ms == rec->run.version_ms) {
            r->version = v;
        }
    }
    r->first_order = rec->run.order;
    mu_auto_free char *key = mu_xasprintf("%s/%u/%s", slot->id, slot->life, rec->run_id);
    mu_omap_put(&s->jobs->runs, key, r);
    if (rec->run.cause == JOB_BY_DEPENDENCIES) {
        check_round(s, slot, rec->run_id);
    }
    return r;
}

static void take_run(struct sim *s, const struct jobs_record *rec)
{
    struct job_slot *slot = slot_of(s, rec->job_id);
    struct run_truth *r = sim_run_get(s, slot, rec->run_id);
    if (slot->stored == NULL) {
        sim_fail(s, "run %s is stored without its job %s", rec->run_id, slot->id);
        return;
    }
    bool was_active = r == NULL || sim_run_is_active(r);
    if (!was_active && r->record.run.state != rec->run.state) {
        sim_fail(s, "run %s of %s changes after its end", rec->run_id, slot->id);
    }
    r = r != NULL ? r : add_run(s, slot, rec);
    jobs_record_release(&r->record);
    jobs_record_copy(&r->record, rec);
    if (was_active && !sim_run_is_active(r)) {
        if (rec->run.state != JOB_RUN_MISSED) {
            note_outcome(s, slot, &rec->run);
        } else {
            s->jobs->counts.missed_times += rec->run.missed_count;
        }
    }
}

/* Count the due times of the new runs of the stored version, oldest first, and those of
 * missed rows that have grown. */
static void count_runs(struct sim *s, struct job_slot *slot)
{
    mu_omap_foreach (e, &s->jobs->runs) {
        struct run_truth *r = e->value;
        if (r->record.run.cause == JOB_BY_SCHEDULE &&
            r->version->slot == slot->stored->slot && r->version->life == slot->life &&
            (r->version == slot->stored || r->counted > 0)) {
            count_due_times(s, slot, r);
        }
    }
}

static bool has_same_times(const struct job_version *a, const struct job_version *b)
{
    const struct job_schedule *x = &a->job->schedule, *y = &b->job->schedule;
    return a->line != NULL && b->line != NULL && strcmp(x->cron, y->cron) == 0 &&
           strcmp(x->timezone, y->timezone) == 0;
}

/* The registry gets a version of a job. It must be the one that the user waits for, or
 * one that got no answer and is newer than the stored one. */
static void take_version(struct sim *s, const struct jobs_record *rec)
{
    struct job_version *v = version_of(s, rec->job->task->cmd);
    struct job_slot *slot = &s->jobs->slots[v->slot];
    if (v->life != 0) {
        return;
    }
    if (v->is_refused || v->number < slot->acknowledged) {
        sim_fail(s, "a refused or outdated version of %s is stored", slot->id);
    }
    if (slot->stored == NULL) {
        slot->life++;
        slot->stored = v;
        slot->accounted_ms = 0;
        slot->begun_ms = s->jobs->highest_ms;
        slot->earliest_ms = v->asked_ms;
        slot->fresh_parents = 0;
        slot->has_succeeded = false;
        slot->newest = NULL;
    }
    v->life = slot->life;
    v->version_ms = rec->job->version_ms;
    slot->coming = v;
}

static void change_version(struct sim *s, struct job_slot *slot)
{
    const struct job_version *old = slot->stored, *new = slot->coming;
    /* A change must not swallow the times that were due before it. */
    if (!has_same_times(old, new)) {
        check_no_hole(s, slot, new->asked_ms);
        slot->earliest_ms = new->asked_ms;
        slot->begun_ms = s->jobs->highest_ms;
    }
    slot->stored = new;
}

static void take_deletion(struct sim *s, struct job_slot *slot)
{
    if (!slot->may_go) {
        sim_fail(s, "job %s is deleted, but no user has asked for that", slot->id);
    }
    mu_omap_foreach (e, &s->jobs->runs) {
        struct run_truth *r = e->value;
        if (&s->jobs->slots[r->version->slot] == slot && sim_run_is_active(r)) {
            /* The same commit may have ended the run, and then its record is not seen. */
            const struct execution *x =
                r->executions.count > 0 ? r->executions.v[r->executions.count - 1] : NULL;
            if (!slot->may_lose_runs && x != NULL && x->container->running &&
                !may_be_given_up(s, x)) {
                sim_fail(s, "job %s is deleted with its run, but without force",
                         slot->id);
            }
            r->is_removed = r->is_stopped = r->is_forced = true;
        }
    }
    slot->stored = slot->coming = NULL;
}

static void take_removal(struct sim *s, const char *key)
{
    char job_id[32], run_id[32];
    if (sscanf(key, "runs/%31[^/]/%31s", job_id, run_id) == 2) {
        struct run_truth *r = sim_run_get(s, slot_of(s, job_id), run_id);
        if (r != NULL && sim_run_is_active(r)) {
            sim_fail(s, "the active run %s of %s is forgotten", run_id, job_id);
        }
    }
}

static int by_order(const void *a, const void *b)
{
    uint64_t x = ((const struct jobs_record *)a)->run.order,
             y = ((const struct jobs_record *)b)->run.order;
    return (x > y) - (x < y);
}

static void take_records(struct sim *s, const struct commit *c)
{
    MU_VEC(struct jobs_record) runs = {0};
    for (size_t i = 0; i < c->keys.count; i++) {
        const struct mu_buf *value = &c->values.v[i];
        struct jobs_record rec = {0};
        struct mu_error err;
        if (value->data == NULL) {
            continue;
        }
        if (jobs_record_decode(c->keys.v[i], value->data, value->len, &rec, &err) < 0) {
            sim_fail(s, "registry entry %s: %s", c->keys.v[i], err.text);
        } else if (rec.kind == JOBS_REC_RUN) {
            MU_VEC_PUSH(&runs, rec);
            continue;
        } else if (rec.kind == JOBS_REC_JOB) {
            take_version(s, &rec);
        } else if (rec.kind == JOBS_REC_STATE) {
            slot_of(s, rec.job_id)->created_order = rec.state.created_order;
        }
        jobs_record_release(&rec);
    }
    if (runs.count > 1) {
        qsort(runs.v, runs.count, sizeof(*runs.v), by_order);
    }
    for (size_t i = 0; i < runs.count; i++) {
        take_run(s, &runs.v[i]);
    }
    /* The reason for a run's end may be a later run of the same commit. */
    for (size_t i = 0; i < runs.count; i++) {
        const struct run_truth *r =
            sim_run_get(s, slot_of(s, runs.v[i].job_id), runs.v[i].run_id);
        if (r != NULL && !sim_run_is_active(r)) {
            check_outcome(s, r);
        }
        jobs_record_release(&runs.v[i]);
    }
    free(runs.v);
}

void sim_jobs_check_commit(struct sim *s, const struct commit *c)
{
    s->jobs->is_restored = false;
    if (s->jobs->has_disaster) {
        return;
    }
    take_records(s, c);
    for (size_t i = 0; i < c->keys.count; i++) {
        if (c->values.v[i].data == NULL && strncmp(c->keys.v[i], "states/", 7) == 0) {
            take_deletion(s, slot_of(s, c->keys.v[i]));
        }
    }
    for (size_t i = 0; i < c->keys.count; i++) {
        if (c->values.v[i].data == NULL) {
            take_removal(s, c->keys.v[i]);
        }
    }
    for (struct job_slot *slot = s->jobs->slots; slot < s->jobs->slots + JOBS_MAX;
         slot++) {
        if (slot->stored == NULL) {
            continue;
        }
        count_runs(s, slot);
        if (slot->coming != slot->stored) {
            change_version(s, slot);
            count_runs(s, slot);
        }
        check_caught_up(s, slot);
        check_no_round_waits(s, slot);
    }
}

void sim_jobs_check_answer(struct sim *s, const struct job_slot *slot)
{
    const struct run_truth *r = sim_run_get(s, slot, slot->run_id);
    bool is_stored = slot->type == JOB_CMD_PUT ? slot->stored == slot->wanted : r != NULL;
    if (is_stored && slot->type == JOB_CMD_STOP) {
        is_stored = !sim_run_is_active(r) || r->record.run.reason != NULL;
    }
    if (!is_stored) {
        sim_fail(s, "command %u for %s is acknowledged, but not stored", slot->type,
                 slot->id);
    }
}

/* ---- containers ---- */

static struct execution *execution_of(const struct sim *s, const struct container *c)
{
    for (size_t i = s->jobs->executions.count; i > 0; i--) {
        if (s->jobs->executions.v[i - 1]->container == c) {
            return s->jobs->executions.v[i - 1];
        }
    }
    return NULL;
}

static void check_overlap(struct sim *s, const struct execution *x)
{
    for (size_t i = 0; i < s->jobs->executions.count; i++) {
        const struct execution *other = s->jobs->executions.v[i];
        if (!other->container->running || !is_same_job(x->run, other->run) ||
            may_be_given_up(s, other) || may_be_given_up(s, x)) {
            continue;
        }
        const struct run_truth *newer =
            x->run->first_order > other->run->first_order ? x->run : other->run;
        if (x->run == other->run ||
            (newer->record.run.cause == JOB_BY_SCHEDULE &&
             newer->version->job->schedule.overlap != JOB_ALLOW)) {
            sim_fail(s, "the runs %s and %s of %s overlap", other->run->record.run_id,
                     x->run->record.run_id, x->run->record.job_id);
        }
    }
}

static void check_retry(struct sim *s, const struct run_truth *r)
{
    const struct job *job = r->version->job;
    size_t count = r->executions.count;
    const struct execution *last = r->executions.v[count - 1];
    uint64_t delay_ms = job->restart.delay_ms << (count < 8 ? count - 1 : 8);
    delay_ms = delay_ms < job->task->max_launch_delay_ms ? delay_ms
                                                         : job->task->max_launch_delay_ms;
    const char *fault = NULL;
    if (!job->restart.is_on_failure ||
        (job->restart.has_retries && count > job->restart.retries)) {
        fault = "it has no retry left";
    } else if (may_be_given_up(s, last)) {
        fault = NULL;
    } else if (has_succeeded_in_time(last) && s->faults.agent_crash == 0 &&
               s->jobs->counts.lost_hosts == 0 && !s->jobs->has_drains) {
        /* An agent that dies can lose the exit status. */
        fault = "it has succeeded";
    } else if (has_true_clocks(s) && s->now.mono_ms < last->ended_at + delay_ms) {
        fault = "its delay has not passed";
    } else if (s->jobs->is_calm && job->restart.active_deadline_ms != 0 &&
               s->now.wall_ms > r->record.run.created_ms +
                                    (int64_t)job->restart.active_deadline_ms +
                                    PROMPT_MS) {
        fault = "its active deadline has passed";
    }
    if (fault != NULL) {
        sim_fail(s, "run %s of %s is executed again, but %s", r->record.run_id, job->id,
                 fault);
    }
    s->jobs->counts.retries++;
}

static void on_container_done(struct sim *s, struct event *e)
{
    sim_container_end(s, e->agent, sim_container(s, e->agent, e->id.s), e->status,
                      "by itself");
}

static void on_limit_over(struct sim *s, struct event *e)
{
    const struct execution *x = s->jobs->executions.v[e->number];
    if (x->container->running && s->agents[x->agent].gen == x->agent_gen &&
        has_true_clocks(s)) {
        sim_fail(s, "task %s outlives its time limit", x->container->task.s);
    }
}

/* A container succeeds, fails, or hangs until its time limit. */
static void plan_end(struct sim *s, const struct execution *x)
{
    uint64_t limit_ms = x->run->version->job->time_limit_ms;
    if (limit_ms != 0) {
        sim_later(s, limit_ms + JOB_GRACE_MS + LAUNCH_MS + 1000, "limit", on_limit_over)
            ->number = s->jobs->executions.count - 1;
    }
    /* The supervisor of a native container needs no agent. Docker has none. */
    if (limit_ms != 0 && x->run->version->job->task->image == NULL) {
        struct event *e = sim_later(s, limit_ms + SUPERVISOR_MS + JOB_GRACE_MS,
                                    "supervisor", on_container_done);
        e->agent = x->agent;
        e->id = x->container->id;
        e->status = SIGKILL;
    }
    if (limit_ms == 0 || !sim_chance(s, 250000)) {
        uint64_t most_ms = sim_chance(s, 300000)   ? 150000
                           : sim_chance(s, 500000) ? 20000
                                                   : 40;
        struct event *e =
            sim_later(s, sim_rand(s, 1, most_ms), "done", on_container_done);
        e->agent = x->agent;
        e->id = x->container->id;
        e->status = sim_chance(s, 250000) ? 3 << 8 : 0;
    }
}

static bool is_stored_attempt(const struct run_truth *r, const char *task_id)
{
    for (size_t i = 0; i < r->record.run.task_count; i++) {
        if (strcmp(r->record.run.tasks[i].task_id, task_id) == 0) {
            return true;
        }
    }
    return false;
}

static void check_first_start(struct sim *s, const struct run_truth *r)
{
    const struct jobs_run_record *run = &r->record.run;
    bool may_wait =
        run->cause == JOB_BY_SCHEDULE && r->version->job->schedule.overlap == JOB_REPLACE;
    int64_t wanted_ms = run->cause == JOB_BY_SCHEDULE ? run->due_ms : run->created_ms;
    if (s->jobs->is_calm && !s->crowded &&
        s->now.wall_ms > wanted_ms + PROMPT_MS + (may_wait ? JOB_GRACE_MS : 0)) {
        sim_fail(s, "run %s of %s starts %lld ms late", r->record.run_id,
                 r->record.job_id, (long long)(s->now.wall_ms - wanted_ms));
    }
    if (run->state == JOB_RUN_MISSED) {
        sim_fail(s, "run %s of %s is executed, although it is called missed",
                 r->record.run_id, r->record.job_id);
    }
}

void sim_jobs_check_start(struct sim *s,
                          size_t i,
                          struct container *c,
                          const struct mu_task_info *info)
{
    if (s->jobs->has_disaster) {
        sim_jobs_check_dump(s, i, c);
        return;
    }
    const struct job_version *v = version_of(s, c->cmd);
    const char *run_id = mu_pairs_get(&info->command.env, "METRONOME_JOB_RUN_ID");
    struct run_truth *r =
        run_id != NULL ? find_run(s, v->job->id, v->life, run_id) : NULL;
    if (r == NULL || r->version != v || !is_stored_attempt(r, c->task.s)) {
        sim_fail(
            s,
            "task %s starts, but the registry has no run with this attempt and version",
            c->task.s);
        return;
    }
    struct execution *x = MU_NEW(struct execution);
    *x = (struct execution){r, c, i, s->agents[i].gen, sim_agent_id(s, i), s->now.mono_ms,
                            0};
    check_overlap(s, x);
    if (r->executions.count > 0) {
        check_retry(s, r);
    } else {
        check_first_start(s, r);
    }
    MU_VEC_PUSH(&r->executions, x);
    MU_VEC_PUSH(&s->jobs->executions, x);
    plan_end(s, x);
}

void sim_jobs_check_stop(struct sim *s, const struct container *c)
{
    const struct execution *x = execution_of(s, c);
    if (s->jobs->has_disaster) {
        sim_fail(s, "task %s is stopped after the disaster", c->task.s);
    }
    /* An agent that has restarted takes a task's age from the wall clock. */
    bool may_misjudge = x != NULL && x->run->version->job->time_limit_ms != 0 &&
                        !has_true_clocks(s) && s->agents[x->agent].gen != x->agent_gen;
    if (x != NULL && !is_unwanted(s, x->run) && !is_past_limit(s, x) &&
        !may_be_given_up(s, x) && !may_misjudge &&
        mu_omap_get(&s->may_stop, c->task.s) == NULL) {
        sim_fail(s, "task %s is stopped without a reason", c->task.s);
    }
}

void sim_jobs_note_end(struct sim *s, const struct container *c)
{
    struct execution *x = execution_of(s, c);
    if (x != NULL) {
        x->ended_at = s->now.mono_ms;
    }
}

/* ---- the end ---- */

static void take_job_row(void *arg, const struct job_row *row)
{
    struct sim *s = arg;
    const struct job_slot *slot = slot_of(s, row->job->id);
    uint64_t counts[JOB_RUN_MISSED + 1] = {0};
    mu_omap_foreach (e, &s->jobs->runs) {
        const struct run_truth *r = e->value;
        if (&s->jobs->slots[r->version->slot] == slot && r->version->life == slot->life) {
            counts[r->record.run.state] +=
                r->record.run.state == JOB_RUN_MISSED ? r->counted : 1;
        }
    }
    if (version_of(s, row->job->task->cmd) != slot->stored || row->active_count != 0 ||
        row->success_count != counts[JOB_RUN_SUCCESS] ||
        row->failure_count != counts[JOB_RUN_FAILED] ||
        row->missed_count != counts[JOB_RUN_MISSED]) {
        sim_fail(
            s, "the leader shows another version or other counts of %s than were stored",
            slot->id);
    }
}

void sim_jobs_check_end(struct sim *s, size_t k)
{
    for (size_t i = 0; i < s->jobs->slot_count; i++) {
        const struct job_slot *slot = &s->jobs->slots[i];
        const struct run_truth *r = sim_run_get(s, slot, slot->run_id);
        if (jobs_view_job(s->jobs->processes[k].machine, slot->id, take_job_row, s) !=
                1 ||
            r == NULL || r->record.run.state != JOB_RUN_SUCCESS) {
            sim_fail(s, "the last run by hand of %s has not succeeded", slot->id);
        }
    }
}

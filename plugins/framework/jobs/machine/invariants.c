/* jobs_machine_check(): the rules that hold between two steps. */
#include "machine/load.h"
#include "machine/machine.h"
#include "machine/tables.h"
#include "machine/waiting.h"

struct census {
    const struct jobs_machine *m;
    const char *job, *run;
    size_t active, with_task, once;
    const char *broken; /* the first rule that does not hold */
    struct mu_error *err;
};

static void require(struct census *c, bool holds, const char *rule)
{
    if (!holds && c->broken == NULL) {
        c->broken = rule;
        (void)mu_fail(c->err, MU_E_INVALID, "job '%s', run '%s': %s", c->job, c->run,
                      rule);
    }
}

static void check_attempts(struct census *c, const struct jobs_run *r)
{
    const struct jobs_run_record *rec = &r->rec;
    require(c, rec->task_count <= JOBS_ATTEMPTS_KEPT && rec->task_count <= rec->attempts,
            "a run keeps some of its attempts");
    for (size_t i = 0; i < rec->task_count; i++) {
        bool is_current = rec->state == JOB_RUN_ACTIVE && i + 1 == rec->task_count;
        const struct jobs_attempt *a = &rec->tasks[i];
        require(c, is_current == (mu_map_get(&c->m->tasks, a->task_id) == r),
                "only the last attempt of an active run is in the table of tasks");
        require(c, is_current == (a->finished_ms == 0), "all other attempts have ended");
        require(c, i + 1 == rec->task_count || a->state != MU_TASK_FINISHED,
                "no attempt follows a success");
    }
}

static void check_live(struct census *c, const struct jobs_run *r)
{
    const struct jobs_live *l = r->live;
    bool has_task = l->phase == JOBS_STORING || l->phase == JOBS_LAUNCHED;
    bool needs_timer = l->phase == JOBS_WAITS_DELAY || l->phase == JOBS_WAITS_LOOKUP ||
                       l->phase == JOBS_WAITS_AGENTS || l->phase == JOBS_LAUNCHED;
    const struct job_restart *p = &l->def->restart;
    c->active++;
    c->with_task += has_task;
    require(c, l->phase != JOBS_NEW, "an active run waits for something");
    require(c, r->rec.state == (has_task ? JOB_RUN_ACTIVE : JOB_RUN_STARTING),
            "the state follows from the phase");
    require(c, (l->phase == JOBS_WAITS_OFFER) == (l->need != NULL),
            "only runs that wait for an offer are in the queue");
    require(c, !needs_timer || mu_heap_has(&l->timer), "this phase has a timer");
    require(c, has_task || (r->rec.reason == NULL && !l->has_launch_record),
            "only a run with a task is being stopped, or has a stored launch");
    require(c, l->def->version_ms == r->rec.version_ms, "a run keeps its version");
    require(c,
            p->is_on_failure ? !p->has_retries || r->rec.attempts <= p->retries + 1ull
                             : r->rec.attempts <= 1,
            "a run has no more attempts than its job allows");
    require(c,
            l->phase != JOBS_WAITS_TURN || jobs_first_active(r->entry) != r ||
                jobs_machine_deadline_ms(c->m) <= c->m->now.mono_ms,
            "the oldest run waits for no other");
}

static size_t check_runs(struct census *c, const struct mu_list *runs, bool are_active)
{
    size_t count = 0;
    uint64_t order = 0;
    mu_list_each (const struct jobs_run, r, runs, link) {
        c->run = r->id;
        count++;
        require(c, r->rec.order > order && r->rec.order <= c->m->order,
                "runs are in order");
        require(c, are_active == (r->live != NULL), "ended runs are in the history");
        require(c,
                r->rec.due_ms <= r->entry->state.last_due_ms ||
                    r->rec.due_ms <= r->entry->state.rewound_from_ms,
                "no run is due after its job's last due time");
        require(c, r->rec.state != JOB_RUN_MISSED || r->rec.attempts == 0,
                "a missed run has no attempt");
        require(c, r->rec.state < JOB_RUN_FAILED || r->rec.reason != NULL,
                "a run that has failed or was missed says why");
        order = r->rec.order;
        check_attempts(c, r);
        if (r->live != NULL) {
            check_live(c, r);
        }
    }
    c->run = "";
    return count;
}

static void check_family(struct census *c, const struct jobs_entry *e)
{
    const struct mu_strings *parents = &e->def->dependencies;
    size_t done = 0;
    for (size_t i = 0; i < parents->count; i++) {
        const struct jobs_entry *parent = mu_omap_get(&c->m->entries, parents->v[i]);
        require(c, parent != NULL && mu_omap_get(&parent->children, e->id) == e,
                "each parent knows its child");
        done += jobs_parent_is_done(e, parent);
    }
    require(c,
            done == 0 || done < parents->count || mu_list_linked(&e->in_triggers) ||
                e->active_count >= c->m->cfg.active_max,
            "a job whose parents are done has been started, or is about to be");
    mu_omap_foreach (child, &e->children) {
        require(c, mu_omap_get(&c->m->entries, child->key) == child->value,
                "each child exists");
    }
}

static void check_entry(struct census *c, const struct jobs_entry *e)
{
    c->job = e->id;
    c->once += e->def->is_once;
    require(c, !e->is_deleted && e->state.version_ms == e->def->version_ms,
            "a job has its current version");
    require(c, check_runs(c, &e->active, true) == e->active_count,
            "active runs are counted");
    require(c, check_runs(c, &e->history, false) == e->history_count,
            "ended runs are counted");
    require(c, e->history_count <= c->m->cfg.history_max + 3ull,
            "the history is bounded");
    require(c,
            (e->state.success_count > 0) == (e->last_success != NULL) &&
                (e->state.failure_count > 0) == (e->last_failure != NULL),
            "the last success and the last failure are kept");
    require(c, mu_heap_has(&e->due) == (e->next_wall_ms != 0 || e->fault != NULL),
            "a job with a next time waits for it");
    require(c, e->next_wall_ms == 0 || e->next_wall_ms > e->state.last_due_ms,
            "no time is due twice");
    require(c, mu_heap_has(&e->expiry) == (e->def->is_once && e->active_count == 0),
            "only idle jobs with is_once expire");
    check_family(c, e);
}

int jobs_machine_check(const struct jobs_machine *m, struct mu_error *err)
{
    if (jobs_load_has_begun(m)) {
        return 0; /* the tables do not fit each other yet */
    }
    struct census c = {.m = m, .run = "", .err = err};
    mu_omap_foreach (e, &m->entries) {
        check_entry(&c, e->value);
    }
    c.job = "";
    require(&c, c.active == m->active_count && c.once == m->once_count,
            "the totals are right");
    require(&c, c.with_task == m->tasks.count, "each known task has a run");
    require(&c, m->status == JOBS_READY || m->entries.count == 0,
            "only a leader has jobs");
    require(&c,
            mu_list_empty(&m->batches) || m->is_committing ||
                m->store_at_ms != MU_NEVER_MS,
            "a change is being stored");
    require(&c, !mu_list_empty(&m->batches) || m->accepts.count == 0,
            "an offer is kept only during a commit");
    mu_map_foreach (e, &m->needs) {
        const struct jobs_need *n = e->value;
        require(&c, !mu_list_empty(&n->runs), "each need has a run");
        require(&c,
                m->link != JOBS_SUBSCRIBED || !n->role->is_suppressed ||
                    m->revive_at_ms != MU_NEVER_MS || m->store_fault != NULL,
                "offers are requested while a run waits");
    }
    return c.broken != NULL ? MU_E_INVALID : 0;
}

/* See runs.h. */
#include "machine/runs.h"

#include <inttypes.h>

#include <muster/log.h>
#include <muster/time.h>

#include "machine/effects.h"
#include "machine/queue.h"
#include "machine/records.h"
#include "machine/store.h"
#include "machine/waiting.h"

#define LOOK_AGAIN_MS 1000u
#define REFRESH_MS 5000u
#define RUN_ID_DIGITS 14u
#define FULL_HISTORIES 1000u

struct jobs_run *jobs_run_find(const struct jobs_entry *e, const char *id)
{
    const struct mu_list *lists[] = {&e->active, &e->history};
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        mu_list_each (struct jobs_run, r, lists[i], link) {
            if (strcmp(r->id, id) == 0) {
                return r;
            }
        }
    }
    return NULL;
}

void jobs_run_make_id(struct jobs_machine *m,
                      const struct jobs_entry *e,
                      int64_t wall_ms,
                      const char *suffix,
                      char out[JOB_RUN_ID_LEN + 1])
{
    /* Without "s", no id ends with JOBS_DUE_SUFFIX. */
    static const char letters[] = "abcdefghijklmnopqrtuvwxyz0123456789";
    char time_text[MU_TIME_TEXT];
    size_t len = 0;
    mu_time_format(wall_ms, time_text);
    for (const char *c = time_text; *c != '\0' && len < RUN_ID_DIGITS; c++) {
        if (*c >= '0' && *c <= '9') {
            out[len++] = *c;
        }
    }
    out[JOB_RUN_ID_LEN] = '\0';
    if (suffix != NULL) {
        memcpy(out + RUN_ID_DIGITS, suffix, JOB_RUN_ID_LEN - RUN_ID_DIGITS);
        return;
    }
    do {
        for (size_t i = RUN_ID_DIGITS; i < JOB_RUN_ID_LEN; i++) {
            out[i] = letters[mu_prng_below(&m->prng, sizeof(letters) - 1)];
        }
    } while (jobs_run_find(e, out) != NULL);
}

void jobs_run_make_due_id(struct jobs_machine *m,
                          const struct jobs_entry *e,
                          int64_t due_ms,
                          char out[JOB_RUN_ID_LEN + 1])
{
    jobs_run_make_id(m, e, due_ms, JOBS_DUE_SUFFIX, out);
    if (due_ms <= e->state.rewound_from_ms && jobs_run_find(e, out) != NULL) {
        jobs_run_make_id(m, e, due_ms, NULL, out);
    }
}

/* ---- the tables ---- */

void jobs_run_set_expiry(struct jobs_machine *m, struct jobs_entry *e)
{
    const struct jobs_run *last = jobs_last_ended(e);
    int64_t since_ms = last != NULL ? last->rec.finished_ms : e->def->version_ms;
    jobs_heap_set(&m->expiries, &e->expiry,
                  e->def->is_once && e->active_count == 0
                      ? jobs_after_wall(m, since_ms, m->cfg.once_keep_ms)
                      : MU_NEVER_MS);
}

void jobs_run_mark_trigger(struct jobs_machine *m, struct jobs_entry *e)
{
    if (e->def->dependencies.count > 0 && !mu_list_linked(&e->in_triggers)) {
        mu_list_append(&m->triggers, &e->in_triggers);
    }
}

static void enter_history(struct jobs_run *r)
{
    struct jobs_entry *e = r->entry;
    mu_list_append(&e->history, &r->link);
    e->history_count++;
    e->missed_wall_ms = 0;
    if (r->rec.cause == JOB_BY_RELEASE) {
        e->last_release = r;
    }
    if (r->rec.state == JOB_RUN_SUCCESS) {
        e->last_success = r;
    } else if (r->rec.state == JOB_RUN_FAILED) {
        e->last_failure = r;
    }
}

static void set_run_definition(const struct jobs_machine *m,
                               struct jobs_live *l,
                               const struct job *def)
{
    const struct jobs_run *r = l->run;
    uint64_t retry_ms = def->restart.active_deadline_ms;
    job_unref(l->def);
    l->def = job_ref(def);
    l->start_by_ms =
        r->rec.cause == JOB_BY_SCHEDULE
            ? jobs_after_wall(m, r->rec.due_ms, def->schedule.starting_deadline_ms)
        : def->agent_id != NULL
            ? jobs_after_wall(m, r->rec.created_ms, def->time_limit_ms)
            : MU_NEVER_MS;
    l->retry_by_ms =
        retry_ms > 0 ? jobs_after_wall(m, r->rec.created_ms, retry_ms) : MU_NEVER_MS;
}

static void
enter_active(struct jobs_machine *m, struct jobs_run *r, const struct job *def)
{
    struct jobs_live *l = MU_NEW(struct jobs_live);
    l->run = r;
    mu_list_init(&l->in_need);
    l->over_ms = MU_NEVER_MS;
    set_run_definition(m, l, def);
    r->live = l;
    mu_list_append(&r->entry->active, &r->link);
    r->entry->active_count++;
    m->active_count++;
}

static void leave_active(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_live *l = r->live;
    jobs_queue_leave(m, l);
    jobs_heap_set(&m->timers, &l->timer, MU_NEVER_MS);
    jobs_launch_release(&l->launch);
    job_unref(l->def);
    mu_app_unref(l->release);
    free(l->refusal);
    free(l);
    r->live = NULL;
    mu_list_remove(&r->link);
    r->entry->active_count--;
    m->active_count--;
}

struct jobs_run *jobs_run_add(struct jobs_machine *m,
                              struct jobs_entry *e,
                              const char *id,
                              struct jobs_run_record *rec,
                              const struct job *def)
{
    MU_PRE(strlen(id) == JOB_RUN_ID_LEN);
    struct jobs_run *r = MU_NEW(struct jobs_run);
    r->entry = e;
    memcpy(r->id, id, sizeof(r->id));
    r->rec = *rec;
    *rec = (struct jobs_run_record){0};
    if (def != NULL) {
        enter_active(m, r, def);
    } else {
        enter_history(r);
    }
    return r;
}

void jobs_run_destroy(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_entry *e = r->entry;
    if (r->live != NULL) {
        leave_active(m, r);
    } else {
        mu_list_remove(&r->link);
        e->history_count--;
    }
    e->last_success = e->last_success != r ? e->last_success : NULL;
    e->last_failure = e->last_failure != r ? e->last_failure : NULL;
    e->last_release = e->last_release != r ? e->last_release : NULL;
    jobs_run_record_release(&r->rec);
    free(r);
}

/* Each new leader loads all histories, and ZooKeeper keeps them in memory. So very many
 * jobs share the room of FULL_HISTORIES. Jobs for one run have a limit of their own. */
static size_t history_limit(const struct jobs_machine *m)
{
    size_t jobs = m->entries.count - m->once_count;
    return jobs > FULL_HISTORIES
               ? ((size_t)m->cfg.history_max * FULL_HISTORIES + jobs - 1) / jobs
               : m->cfg.history_max;
}

/* The last success and the last failure stay, however old they are. So does the last run
 * of a release, because the release would start it again if it could not find it. */
void jobs_run_trim_history(struct jobs_machine *m, struct jobs_entry *e)
{
    size_t limit = history_limit(m);
    size_t surplus = e->history_count > limit ? e->history_count - limit : 0;
    mu_list_each_safe (struct jobs_run, r, &e->history, link) {
        if (surplus-- == 0) {
            break;
        }
        if (r != e->last_success && r != e->last_failure && r != e->last_release) {
            jobs_store_drop_of_run(m, r, JOBS_REC_RUN);
            jobs_run_destroy(m, r);
        }
    }
}

void jobs_run_forget_version(struct jobs_machine *m,
                             const struct jobs_entry *e,
                             int64_t version_ms)
{
    if (version_ms == e->def->version_ms) {
        return;
    }
    mu_list_each (const struct jobs_run, r, &e->active, link) {
        if (r->rec.version_ms == version_ms) {
            return;
        }
    }
    jobs_store_drop_job(m, e->id, version_ms);
}

bool jobs_run_awaits_first_host(const struct jobs_run *r)
{
    return r->rec.attempts == 0 &&
           (r->live->phase == JOBS_WAITS_OFFER || r->live->phase == JOBS_WAITS_LOOKUP);
}

void jobs_run_renew_waiting(struct jobs_machine *m, struct jobs_entry *e)
{
    mu_list_each_safe (struct jobs_run, r, &e->active, link) {
        /* A run that is about to start belongs to the release that has asked for it. */
        const struct jobs_need *need = r->live->need;
        bool is_held_up = need == NULL || need->refusal[0] != '\0';
        if (r->rec.cause == JOB_BY_RELEASE && jobs_run_awaits_first_host(r) &&
            is_held_up) {
            int64_t old_ms = r->rec.version_ms;
            set_run_definition(m, r->live, e->def);
            r->rec.version_ms = e->def->version_ms;
            jobs_store_run(m, r);
            jobs_run_forget_version(m, e, old_ms);
            jobs_run_wait(m, r);
        }
    }
}

/* ---- the end ---- */

static void count_end(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_entry *e = r->entry;
    if (r->rec.state == JOB_RUN_SUCCESS) {
        e->state.success_count++;
        e->state.last_success_ms = m->now.wall_ms;
        e->state.success_order = r->rec.order;
        m->stats.succeeded++;
        mu_omap_foreach (child, &e->children) {
            jobs_run_mark_trigger(m, child->value);
        }
        jobs_emit_log(m, MU_INFO, "run succeeded: job=%s run=%s", e->id, r->id);
    } else if (r->rec.state == JOB_RUN_FAILED) {
        e->state.failure_count++;
        e->state.last_failure_ms = m->now.wall_ms;
        e->state.success_order = 0;
        m->stats.failed++;
        jobs_emit_log(m, MU_WARN, "run failed: job=%s run=%s reason=%s", e->id, r->id,
                      r->rec.reason);
    } else {
        r->rec.missed_count = 1;
        e->state.missed_count++;
        m->stats.missed++;
        jobs_emit_log(m, MU_WARN, "run missed: job=%s run=%s times=1 reason=%s", e->id,
                      r->id, r->rec.reason);
    }
}

void jobs_run_end(struct jobs_machine *m,
                  struct jobs_run *r,
                  enum job_run_state state,
                  const char *reason)
{
    struct jobs_entry *e = r->entry;
    MU_PRE(r->live->phase < JOBS_STORING && !r->live->has_launch_record);
    if (r->live->release != NULL) {
        jobs_store_drop_of_run(m, r, JOBS_REC_RELEASE);
    }
    char *copy = mu_xstrdup(reason); /* `reason` may be the run's own */
    free(r->rec.reason);
    r->rec.reason = copy;
    r->rec.state = state;
    r->rec.order = ++m->order;
    r->rec.finished_ms = m->now.wall_ms;
    leave_active(m, r);
    enter_history(r);
    count_end(m, r);
    jobs_store_run(m, r);
    jobs_store_state(m, e);
    jobs_run_forget_version(m, e, r->rec.version_ms);
    jobs_run_trim_history(m, e);
    jobs_run_set_expiry(m, e);
    jobs_run_mark_trigger(m, e); /* it may have had too many active runs */
    struct jobs_run *next = jobs_first_active(e);
    if (next != NULL && next->live->phase == JOBS_WAITS_TURN) {
        jobs_heap_set(&m->timers, &next->live->timer, m->now.mono_ms);
    }
}

void jobs_run_miss(struct jobs_machine *m,
                   struct jobs_entry *e,
                   const int64_t first_and_last_wall_ms[2],
                   uint64_t count,
                   const char *reason)
{
    struct jobs_run *r = jobs_last_ended(e);
    /* One long run under FORBID must not push all other rows out of the history. */
    bool goes_on = e->missed_wall_ms != 0 && e->missed_wall_ms == e->state.last_due_ms &&
                   strcmp(r->rec.reason, reason) == 0;
    if (!goes_on) {
        char id[JOB_RUN_ID_LEN + 1];
        struct jobs_run_record rec = {
            .state = JOB_RUN_MISSED,
            .cause = JOB_BY_SCHEDULE,
            .order = ++m->order,
            .version_ms = e->def->version_ms,
            .due_ms = first_and_last_wall_ms[0],
            .created_ms = m->now.wall_ms,
            .reason = mu_xstrdup(reason),
        };
        jobs_run_make_due_id(m, e, rec.due_ms, id);
        r = jobs_run_add(m, e, id, &rec, NULL);
    }
    r->rec.missed_count += count;
    r->rec.finished_ms = m->now.wall_ms;
    e->state.missed_count += count;
    e->state.last_due_ms = first_and_last_wall_ms[1];
    e->missed_wall_ms = first_and_last_wall_ms[1];
    m->stats.missed += count;
    jobs_emit_log(m, MU_WARN, "run missed: job=%s run=%s times=%" PRIu64 " reason=%s",
                  e->id, r->id, count, reason);
    jobs_store_run(m, r);
    jobs_store_state(m, e);
    jobs_run_trim_history(m, e);
}

char *jobs_run_failure(struct jobs_run *r, const char *more)
{
    const struct jobs_attempt *a = jobs_last_attempt(r);
    const char *what = a->message != NULL ? a->message : mu_task_state_name(a->state);
    size_t len = strlen(what);
    int shown = (int)(len > 0 && what[len - 1] == '.' ? len - 1 : len);
    if (r->rec.attempts <= 1) {
        mu_auto_free char *lead = mu_xasprintf("The run has failed on %s: ", a->host);
        r->rec.detail_at = (uint32_t)strlen(lead);
        return mu_xasprintf("%s%.*s.%s", lead, shown, what, more);
    }
    return mu_xasprintf("%" PRIu32 " attempts have failed, the last one on %s: %.*s.%s",
                        r->rec.attempts, a->host, shown, what, more);
}

/* ---- waiting ---- */

uint64_t jobs_run_latest_ms(const struct jobs_run *r)
{
    return r->rec.attempts == 0 ? r->live->start_by_ms : r->live->retry_by_ms;
}

uint64_t jobs_run_retry_delay_ms(const struct jobs_run *r)
{
    const struct job *def = r->live->def;
    uint64_t delay_ms = def->restart.delay_ms, most_ms = def->task->max_launch_delay_ms;
    for (uint32_t i = 1; i < r->rec.attempts && delay_ms > 0 && delay_ms < most_ms; i++) {
        delay_ms = jobs_earlier_of(jobs_later(delay_ms, delay_ms), most_ms);
    }
    return delay_ms;
}

static void end_late(struct jobs_machine *m, struct jobs_run *r)
{
    if (r->rec.task_count > 0) {
        mu_auto_free char *reason =
            jobs_run_failure(r, " No retry could start within activeDeadlineSeconds.");
        jobs_run_end(m, r, JOB_RUN_FAILED, reason);
        return;
    }
    struct quota_detail quota = {0};
    mu_auto_free char *waits = jobs_waiting_of_run(m, r, &quota);
    mu_text_set(&r->rec.quota, quota.text[0] != '\0' ? quota.text : NULL);
    mu_auto_free char *reason = mu_xasprintf(
        "The run could not start within %s.%s%s",
        r->rec.cause == JOB_BY_SCHEDULE ? "startingDeadlineSeconds" : "its time limit",
        waits != NULL ? " At that time: " : "", waits != NULL ? waits : "");
    jobs_run_end(m, r, r->rec.cause == JOB_BY_SCHEDULE ? JOB_RUN_MISSED : JOB_RUN_FAILED,
                 reason);
}

static bool must_wait_turn(const struct jobs_run *r)
{
    return r->rec.cause == JOB_BY_SCHEDULE && r->rec.attempts == 0 &&
           r->live->def->schedule.overlap == JOB_REPLACE &&
           jobs_first_active(r->entry) != r;
}

/* While a run waits for an offer, the app that it is like may change or move, and a
 * secret may be stored. Other agents may then be able to run it. */
static bool may_need_something_else(const struct jobs_live *l)
{
    const struct mu_app *app = l->launch.app;
    return l->def->like != NULL || app->secrets.count > 0 || app->files.count > 0;
}

void jobs_run_wait(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_live *l = r->live;
    uint64_t now_ms = m->now.mono_ms, wake_ms = MU_NEVER_MS;
    if (jobs_run_latest_ms(r) <= now_ms) {
        end_late(m, r);
        return;
    }
    if (must_wait_turn(r)) {
        l->phase = JOBS_WAITS_TURN;
    } else if (m->doubt != JOBS_SURE && jobs_run_is_exclusive(r)) {
        jobs_queue_leave(m, l);
        l->phase = JOBS_WAITS_AGENTS;
        wake_ms = jobs_later(now_ms, LOOK_AGAIN_MS);
    } else if (l->ready_ms > now_ms) {
        l->phase = JOBS_WAITS_DELAY;
        wake_ms = l->ready_ms;
    } else {
        jobs_queue_look_up(m, l);
        if (l->phase == JOBS_WAITS_LOOKUP) {
            wake_ms = jobs_later(now_ms, LOOK_AGAIN_MS);
        } else if (may_need_something_else(l)) {
            wake_ms = jobs_later(now_ms, REFRESH_MS);
        }
    }
    jobs_heap_set(&m->timers, &l->timer, jobs_earlier_of(wake_ms, jobs_run_latest_ms(r)));
}

/* NULL: neither the job nor an active run has this version. */
static const struct job *find_used_version(const struct jobs_entry *e, int64_t version_ms)
{
    mu_list_each (const struct jobs_run, r, &e->active, link) {
        if (r->rec.version_ms == version_ms) {
            return r->live->def;
        }
    }
    return e->def->version_ms == version_ms ? e->def : NULL;
}

/* The store has dropped an earlier definition, and the next leader needs it for the run.
 * Returns a reference. */
static const struct job *
store_earlier(struct jobs_machine *m, const struct jobs_entry *e, const struct job *job)
{
    struct job *def = job_clone(job);
    /* A record of version 0.5.0 lacks the version, so the number may be taken. */
    def->version_ms = def->version_ms > 0 ? def->version_ms : 1;
    const struct job *used;
    while ((used = find_used_version(e, def->version_ms)) != NULL &&
           !job_same(used, def)) {
        def->version_ms++;
    }
    if (used != NULL) {
        job_unref(def);
        return job_ref(used);
    }
    /* No later definition may get this version. */
    m->version_ms = def->version_ms > m->version_ms ? def->version_ms : m->version_ms;
    jobs_store_job(m, def);
    return def;
}

struct jobs_run *
jobs_run_start(struct jobs_machine *m, struct jobs_entry *e, const struct jobs_start *s)
{
    static const char *const causes[] = {
        [JOB_BY_HAND] = "hand",
        [JOB_BY_SCHEDULE] = "schedule",
        [JOB_BY_DEPENDENCIES] = "dependencies",
        [JOB_BY_RELEASE] = "release",
    };
    const struct job *def =
        s->earlier != NULL ? store_earlier(m, e, s->earlier) : job_ref(e->def);
    struct jobs_run_record rec = {
        .state = JOB_RUN_STARTING,
        .cause = s->cause,
        .order = ++m->order,
        .version_ms = def->version_ms,
        .due_ms = s->due_wall_ms,
        .created_ms = m->now.wall_ms,
    };
    struct jobs_run *r = jobs_run_add(m, e, s->id, &rec, def);
    job_unref(def);
    if (s->earlier != NULL) {
        jobs_emit_log(m, MU_INFO,
                      "a release is unfinished, so a run has the last good definition: "
                      "job=%s run=%s",
                      e->id, r->id);
    }
    if (s->release != NULL) {
        r->live->release = mu_app_ref(s->release);
        jobs_store_app(m, r, JOBS_REC_RELEASE, s->release);
    }
    m->stats.started++;
    jobs_emit_log(m, MU_INFO, "run created: job=%s run=%s cause=%s", e->id, r->id,
                  causes[s->cause]);
    jobs_store_run(m, r);
    jobs_run_set_expiry(m, e);
    jobs_run_wait(m, r);
    return r;
}

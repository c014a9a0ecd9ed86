/* See runs.h. */
#include "machine/releases/runs.h"
#include "apps/compose/wording.h"
#include "launch/quota.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "base/alloc.h"
#include "base/hash.h"
#include "domain/texts.h"
#include "jobs/calls.h"
#include "machine/apps/apps.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/holdups.h"
#include "machine/machine.h"
#include "machine/releases/before.h"
#include "machine/releases/faults.h"

/* No event tells that the job scheduler is ready, or that a task still runs. */
#define RUNS_AGAIN_MS 1000u

struct job_views {
    const struct job_calls *calls; /* NULL: this process has no job scheduler */
    void *instance;
};

static struct job_views job_views_of(const struct scheduler *s)
{
    struct job_views v = {0};
    if (s->cfg.find_jobs != NULL) {
        v.calls = s->cfg.find_jobs(s->cfg.explain_arg, &v.instance);
    }
    return v;
}

/* Such a job runs like each app that names it, so the apps cannot share a run. */
static void on_job_kind(void *arg, const struct job_row *row)
{
    *(bool *)arg = row->job->like == NULL && row->job->task->image == NULL;
}

/* Returns 1, 0 if there is no such job, or a negative code. */
static int read_job_kind(const struct job_views *v, const char *id, bool *out_is_for_each)
{
    int rc = v->calls != NULL
                 ? v->calls->job(v->instance, id, on_job_kind, out_is_for_each)
                 : MU_E_UNSUPPORTED;
    return rc == MU_E_NOT_FOUND ? 0 : rc;
}

static void on_job_service(void *arg, const struct job_row *row)
{
    struct plug_phrase *name = arg;
    if (plug_has_project(row->job->task)) {
        *name = plug_phrase_format("%s", plug_app_name(row->job->task));
    }
}

/* The name of a job in its Compose file, or "". */
static struct plug_phrase service_of_job(const struct scheduler *s, const char *id)
{
    const struct job_views v = job_views_of(s);
    struct plug_phrase name = {""};
    if (v.calls != NULL) {
        (void)v.calls->job(v.instance, id, on_job_service, &name); /* it may be gone */
    }
    return name;
}

static void on_job_once(void *arg, const struct job_row *row)
{
    *(bool *)arg = row->job->is_once;
}

int runs_check(const struct scheduler *s,
               const struct mu_app *old,
               const struct mu_app *app,
               bool is_dry_run,
               struct mu_error *err)
{
    for (size_t i = 0; i < app->jobs_before.count; i++) {
        const char *id = app->jobs_before.v[i];
        if (old != NULL && release_names_job(&old->jobs_before, id)) {
            continue;
        }
        const struct job_views v = job_views_of(s);
        bool is_for_each = false;
        if (v.calls == NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'before' needs the plugin framework/jobs, which this process "
                           "does not run. Turn it on, or leave 'before' out.");
        }
        int rc = read_job_kind(&v, id, &is_for_each);
        if (rc < 0) {
            return mu_fail(
                err, MU_E_UNAVAILABLE,
                rc == MU_E_CORRUPT
                    ? "The store of the jobs cannot be read. 'muster status' "
                      "says why."
                    : "The job scheduler is still loading its jobs. Try again.");
        }
        /* A job of `muster job run` would go away by itself. */
        bool is_once = false;
        (void)v.calls->job(v.instance, id, on_job_once, &is_once);
        if ((rc == 0 || is_once) && !is_dry_run) {
            return mu_fail(err, MU_E_INVALID,
                           "There is no stored job %s. Store it first, or put it into "
                           "the same file for 'muster apply'.",
                           id);
        }
        if (is_for_each && app->pod != NULL && !is_dry_run) {
            return mu_fail(err, MU_E_INVALID,
                           "The job %s cannot run like a pod. Give the job an image, or "
                           "name an app in its 'like'.",
                           id);
        }
    }
    return 0;
}

/* ---- finding the run ---- */

/* The time of the deployment, and five letters. The record of a deployment relies on this
 * function, so it must stay the same in later versions. */
static void make_run_id(const struct scheduler_change *c,
                        uint32_t try,
                        bool is_shared,
                        char out[JOB_RUN_ID_LEN + 1])
{
    char time[MU_TIME_TEXT], key[MU_APP_ID_MAX + 64];
    size_t len = 0;
    mu_time_format(c->before.since_ms, time);
    for (const char *p = time; *p != '\0' && len < JOB_RUN_ID_LEN - 5; p++) {
        if (*p >= '0' && *p <= '9') {
            out[len++] = *p;
        }
    }
    (void)snprintf(key, sizeof(key), "%s %" PRIu32 " %s", c->before.origin.s, try,
                   is_shared ? "" : c->app_id);
    static const char letters[] =
        "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    for (uint64_t h = mu_siphash(0, 0, key, strlen(key)); len < JOB_RUN_ID_LEN;
         h /= sizeof(letters) - 1) {
        out[len++] = letters[h % (sizeof(letters) - 1)];
    }
    out[len] = '\0';
}

/* What the views have shown of a run. */
struct seen_run {
    uint32_t state; /* enum job_run_state; 0: there is no such run */
    bool is_shared, has_running_task, has_exited;
    int32_t exit_status;
    uint32_t detail_at; /* in `text`, as in struct job_run_row */
    char id[JOB_RUN_ID_LEN + 1], job_id[JOB_ID_MAX + 1];
    char task_id[MU_ID_MAX], host[256], text[500];
    struct quota_detail quota; /* of `text`; empty: none */
    struct mu_agent_id agent_id;
};

static void on_seen_run(void *arg, const struct job_run_row *row)
{
    struct seen_run *r = arg;
    const char *text = row->state == JOB_RUN_FAILED ? row->reason : row->waits_for;
    *r = (struct seen_run){.state = row->state};
    (void)snprintf(r->id, sizeof(r->id), "%s", row->id);
    (void)snprintf(r->job_id, sizeof(r->job_id), "%s", row->job_id);
    (void)snprintf(r->text, sizeof(r->text), "%s", text != NULL ? text : "");
    r->detail_at = row->detail_at < strlen(r->text) ? row->detail_at : 0;
    if (row->quota_role != NULL) {
        (void)snprintf(r->quota.text, sizeof(r->quota.text), "%s", row->quota);
        (void)snprintf(r->quota.role, sizeof(r->quota.role), "%s", row->quota_role);
    }
    if (row->task_count > 0) {
        const struct job_task_row *t = &row->tasks[row->task_count - 1];
        r->has_running_task = row->state == JOB_RUN_ACTIVE && t->state == MU_TASK_RUNNING;
        r->has_exited = t->has_exited;
        r->exit_status = t->exit_status;
        (void)snprintf(r->task_id, sizeof(r->task_id), "%s", t->id);
        (void)snprintf(r->host, sizeof(r->host), "%s", t->host);
        (void)snprintf(r->agent_id.s, sizeof(r->agent_id.s), "%s", t->agent_id);
    }
}

/* Somebody may have changed the job since the run began, so both kinds of id count. A
 * promotion begins a new try for all apps, and only their failed runs are repeated. */
static void find_own_run(const struct job_views *v,
                         const struct scheduler_change *c,
                         const char *job_id,
                         struct seen_run *out)
{
    for (uint32_t n = 2 * (c->before.tries + 1); n-- > 0;) {
        char id[JOB_RUN_ID_LEN + 1];
        make_run_id(c, n / 2, n % 2 == 1, id);
        (void)v->calls->runs(v->instance, job_id, id, SIZE_MAX, on_seen_run, out);
        if (out->state != 0 &&
            (out->state != JOB_RUN_FAILED || n / 2 == c->before.tries)) {
            out->is_shared = n % 2 == 1;
            return;
        }
        out->state = 0;
    }
}

struct rival_search {
    bool is_same_job;
    struct seen_run *out;
};

static void on_rival(void *arg, const struct job_run_row *row)
{
    struct rival_search *r = arg;
    bool is_active = row->state == JOB_RUN_STARTING || row->state == JOB_RUN_ACTIVE;
    if (is_active &&
        (row->cause == JOB_BY_RELEASE || (r->is_same_job && row->cause == JOB_BY_HAND))) {
        on_seen_run(r->out, row);
    }
}

static bool is_requested(const struct scheduler *s, const char *job_id)
{
    bool is = false;
    for (size_t i = 0; i < s->runs.requests.count; i++) {
        is = is || strcmp(s->runs.requests.v[i].job_id, job_id) == 0;
    }
    return is;
}

/* Is another run in the way? It may belong to a job that only an earlier version of the
 * app has named. `out` stays empty if that run is not stored yet. */
static bool find_rival(const struct scheduler *s,
                       const struct job_views *v,
                       const struct sched_app *a,
                       struct seen_run *out)
{
    const struct mu_strings *last = NULL;
    for (size_t i = a->versions.count; i-- > 0;) {
        const struct mu_strings *jobs = &a->versions.v[i]->jobs_before;
        bool is_known = last != NULL && mu_strings_equal(last, jobs);
        for (size_t k = 0; !is_known && k < jobs->count; k++) {
            struct rival_search r = {strcmp(jobs->v[k], release_awaited_job(a)) == 0,
                                     out};
            (void)v->calls->runs(v->instance, jobs->v[k], NULL, 0, on_rival, &r);
            if (out->state != 0 || is_requested(s, jobs->v[k])) {
                return true;
            }
        }
        last = jobs;
    }
    return false;
}

/* ---- acting on it ---- */

static struct job_command *emit_job_command(struct scheduler *s,
                                            uint32_t type,
                                            const char *job_id,
                                            const char *run_id)
{
    struct job_command *cmd = mu_arena_calloc(&s->arena, 1, sizeof(*cmd));
    cmd->type = type;
    cmd->job_id = mu_arena_strdup(&s->arena, job_id);
    cmd->run_id = mu_arena_strdup(&s->arena, run_id);
    struct scheduler_effect *fx = emit(s, SCHED_FX_JOB);
    fx->token = ++s->runs.last_token;
    fx->job = cmd;
    return cmd;
}

static void start_own_run(struct scheduler *s, struct sched_app *a, bool is_shared)
{
    const struct scheduler_change *c = release_of(a);
    const char *job_id = release_next_job(c);
    char id[JOB_RUN_ID_LEN + 1];
    make_run_id(c, c->before.tries, is_shared, id);
    emit_log(s, MU_INFO, "release starts a job: deployment=%s app=%s job=%s run=%s",
             a->deployment->id.s, a->id, job_id, id);
    emit_job_command(s, JOB_CMD_START, job_id, id)->release = emit_keep_app(s, c->to);
    const struct run_request r = {s->runs.last_token, mu_xstrdup(job_id),
                                  mu_xstrdup(a->id)};
    MU_VEC_PUSH(&s->runs.requests, r);
}

static void ask_for_run(struct scheduler *s,
                        const struct job_views *v,
                        struct sched_app *a,
                        bool is_shared)
{
    struct job_state *st = &a->deployment->states[a->change].job;
    struct seen_run rival = {0};
    if (!find_rival(s, v, a, &rival)) {
        if (!a->deployment->is_being_cancelled && st->ask_ms <= s->now.mono_ms &&
            before_find_unstopped(s, a) == NULL) {
            st->ask_ms = later_ms(s->now.mono_ms, RUNS_AGAIN_MS);
            start_own_run(s, a, is_shared);
        }
        return;
    }
    if (rival.has_running_task) {
        release_progress(s, a, RUNS_AGAIN_MS);
    }
    if (rival.state != 0 && !st->has_logged_rival) {
        st->has_logged_rival = true;
        emit_log(s, MU_INFO,
                 "release waits for another run: deployment=%s app=%s job=%s run=%s",
                 a->deployment->id.s, a->id, rival.job_id, rival.id);
    }
}

/* The caller frees the result. */
static char *describe_failed_run(const struct scheduler *s, const struct seen_run *r)
{
    const struct plug_phrase service = service_of_job(s, r->job_id);
    if (service.s[0] != '\0' && r->detail_at > 0) {
        return mu_xasprintf("It depends on %s, which has failed on %s: %s", service.s,
                            r->host, r->text + r->detail_at);
    }
    if (service.s[0] != '\0') {
        return mu_xasprintf("It depends on %s, which has failed. %s", service.s, r->text);
    }
    char status[40] = "";
    if (r->has_exited) {
        (void)snprintf(status, sizeof(status), " with the exit status %" PRId32,
                       r->exit_status);
    }
    return mu_xasprintf("The run %s of the job %s has failed%s.%s%s", r->id, r->job_id,
                        status, r->text[0] != '\0' ? " " : "", r->text);
}

struct sharing_search {
    const struct mu_app *app;
    bool shares;
};

/* The name of a volume is unique in a Compose project. */
static void on_job_volumes(void *arg, const struct job_row *row)
{
    struct sharing_search *q = arg;
    const struct mu_pairs *borrows = &row->job->task->borrows;
    for (size_t i = 0; i < borrows->count; i++) {
        q->shares |= mu_pairs_get(&q->app->borrows, borrows->v[i].key) != NULL ||
                     plug_disk_at(q->app, borrows->v[i].key) != NULL;
    }
}

/* The job may have failed because the running service locks a database in their volume.
 */
static struct plug_phrase advise_stop_first(const struct scheduler *s,
                                            const struct sched_app *a,
                                            const char *job_id)
{
    const struct job_views v = job_views_of(s);
    struct sharing_search q = {.app = a->def};
    if (plug_has_project(a->def) && tally_all_present(&a->tally) > 0) {
        (void)v.calls->job(v.instance, job_id, on_job_volumes, &q); /* it may be gone */
    }
    return !q.shares
               ? (struct plug_phrase){""}
               : plug_phrase_format(" If %s locks files in their shared volume, give it "
                                    "'deploy: {update_config: {order: stop-first}}'.",
                                    app_name(a));
}

static void
fail_by_run(struct scheduler *s, struct sched_app *a, const struct seen_run *r)
{
    mu_auto_free char *cause = describe_failed_run(s, r);
    mu_auto_free char *reason =
        mu_xasprintf("%s%s", cause, advise_stop_first(s, a, r->job_id).s);
    if (release_fail(s, a, reason) && r->task_id[0] != '\0') {
        struct scheduler_release_failure *f = a->deployment->release.failure;
        f->task_id = mu_xstrdup(r->task_id);
        f->host = mu_xstrdup(r->host);
        f->agent_id = r->agent_id;
    }
}

static void fail_to_start(struct scheduler *s, struct sched_app *a, const char *why)
{
    const char *id = release_awaited_job(a);
    const struct plug_phrase service = service_of_job(s, id);
    mu_auto_free char *reason =
        service.s[0] != '\0'
            ? mu_xasprintf("It depends on %s, which cannot start. %s", service.s, why)
            : mu_xasprintf("The job %s cannot start. %s", id, why);
    (void)release_fail(s, a, reason);
}

static bool is_optional_job(const struct mu_app *def, const char *job_id)
{
    for (size_t i = 0; i < def->depends_on_count; i++) {
        const struct mu_dependency *d = &def->depends_on[i];
        if (d->app_id == NULL && texts_equal(d->job_id, job_id)) {
            return d->is_optional;
        }
    }
    return false;
}

uint64_t runs_pursue(struct scheduler *s, struct sched_app *a, bool is_due)
{
    const struct job_views v = job_views_of(s);
    const char *job_id = release_awaited_job(a);
    uint64_t again_ms = later_ms(s->now.mono_ms, RUNS_AGAIN_MS);
    struct seen_run run = {0};
    bool is_for_each = false;
    int rc = read_job_kind(&v, job_id, &is_for_each);
    if (rc < 0 && v.calls != NULL) {
        release_progress(s, a, RUNS_AGAIN_MS);
        return again_ms;
    }
    if (rc > 0) {
        find_own_run(&v, release_of(a), job_id, &run);
    }
    struct change_state *st = &a->deployment->states[a->change];
    st->job.has_run = run.state != 0;
    st->awaited = st->job.has_run ? NULL : st->awaited;
    if (run.state == JOB_RUN_SUCCESS) {
        st->job.success = run.is_shared ? SUCCESS_SHARED : SUCCESS_OWN;
        s->commands.has_verdicts = true;
    } else if (run.state == JOB_RUN_FAILED && is_optional_job(a->def, job_id)) {
        st->job.success = SUCCESS_OWN; /* other apps may need the job */
        s->commands.has_verdicts = true;
    } else if (!is_due || st->awaited != NULL) {
        return MU_NEVER_MS;
    } else if (rc <= 0) {
        fail_to_start(s, a,
                      rc == 0 ? "It does not exist."
                              : "The leading master lacks the plugin framework/jobs.");
    } else if (run.state == 0) {
        ask_for_run(s, &v, a, !is_for_each);
    } else if (run.state == JOB_RUN_FAILED) {
        fail_by_run(s, a, &run);
    }
    if (run.has_running_task || run.state == JOB_RUN_SUCCESS) {
        release_progress(s, a, RUNS_AGAIN_MS);
    }
    return again_ms;
}

static void
put_seen_run(const struct scheduler *s, const struct seen_run *r, struct mu_buf *out)
{
    size_t len = strlen(r->text);
    bool shows_id = service_of_job(s, r->job_id).s[0] == '\0';
    (void)mu_buf_printf(out, "run%s%s", shows_id ? " " : "", shows_id ? r->id : "");
    if (r->state == JOB_RUN_ACTIVE) {
        (void)mu_buf_printf(out, " %s on %s", r->has_running_task ? "is running" : "is",
                            r->host);
    } else {
        (void)mu_buf_puts(out, r->state == JOB_RUN_STARTING ? " has not started"
                                                            : " has ended");
    }
    if (len > 0) {
        (void)mu_buf_printf(out, " (%.*s", (int)len - (r->text[len - 1] == '.'), r->text);
        if (r->quota.text[0] != '\0') {
            holdups_keep_quota(s, out, &r->quota);
        }
        (void)mu_buf_putc(out, ')');
    }
}

void runs_put_waiting(const struct scheduler *s,
                      const struct sched_app *a,
                      const char *name,
                      struct mu_buf *out)
{
    const struct job_views v = job_views_of(s);
    const char *job_id = release_awaited_job(a);
    struct seen_run run = {0}, rival = {0};
    bool is_for_each = false;
    const struct plug_phrase service = service_of_job(s, job_id);
    if (service.s[0] != '\0') {
        (void)mu_buf_printf(out, "%s: it starts after %s", name, service.s);
    } else {
        (void)mu_buf_printf(out, "%s: the job %s", name, job_id);
    }
    if (read_job_kind(&v, job_id, &is_for_each) <= 0) {
        (void)mu_buf_puts(out, ", which the job scheduler has not loaded");
        return;
    }
    find_own_run(&v, release_of(a), job_id, &run);
    const struct sched_app *unstopped = before_find_unstopped(s, a);
    const struct sched_app *earlier =
        unstopped != NULL ? before_find_earlier_stop(s, unstopped) : NULL;
    unstopped = earlier != NULL ? earlier : unstopped;
    if (run.state != 0) {
        (void)mu_buf_puts(out, ", whose ");
        put_seen_run(s, &run, out);
    } else if (unstopped != NULL) {
        (void)mu_buf_printf(out, ", which starts when %s has stopped",
                            app_name(unstopped));
        ahead_put_waiting(s, unstopped, s->now.mono_ms, out);
    } else if (find_rival(s, &v, a, &rival) && rival.state != 0) {
        const struct plug_phrase other = service_of_job(s, rival.job_id);
        (void)mu_buf_printf(out, ", which starts after another run of %s: ",
                            other.s[0] != '\0' ? other.s : rival.job_id);
        put_seen_run(s, &rival, out);
    }
}

/* ---- news from the job scheduler ---- */

void runs_on_change(struct scheduler *s, const char *job_id)
{
    mu_list_each (struct deployment, d, &s->deployments, link) {
        for (size_t i = 0; d->state == DEPLOYMENT_RUNNING && i < d->change_count; i++) {
            if (texts_equal(release_next_job(&d->changes[i]), job_id)) {
                app_mark_dirty(s, app_get(s, d->changes[i].app_id));
            }
        }
    }
    /* A run may have lost its task, or may be stored after its deployment has ended. */
    s->runs.must_sweep = true;
}

void runs_on_answer(struct scheduler *s, uint64_t token, int status, const char *text)
{
    size_t i = 0;
    while (i < s->runs.requests.count && s->runs.requests.v[i].token != token) {
        i++;
    }
    if (i == s->runs.requests.count) {
        return;
    }
    struct run_request r = s->runs.requests.v[i];
    struct sched_app *a = app_get(s, r.app_id);
    MU_VEC_REMOVE(&s->runs.requests, i);
    /* After any other error, runs_pursue() asks again. */
    if (status == MU_E_INVALID && a != NULL && a->deployment != NULL &&
        a->deployment->states[a->change].job.ask_ms != 0 &&
        texts_equal(release_awaited_job(a), r.job_id)) {
        fail_to_start(s, a, text);
    } else if (status < 0) {
        emit_log(s, MU_WARN, "release could not start a job: app=%s job=%s reason=%s",
                 r.app_id, r.job_id, text);
    }
    runs_on_change(s, r.job_id);
    free(r.job_id);
    free(r.app_id);
}

/* ---- runs without a deployment ---- */

static bool change_awaits(const struct scheduler_change *c, const struct job_run_row *row)
{
    if (!texts_equal(release_next_job(c), row->job_id)) {
        return false;
    }
    for (uint32_t n = 0; n < 2 * (c->before.tries + 1); n++) {
        char id[JOB_RUN_ID_LEN + 1];
        make_run_id(c, n / 2, n % 2 == 1, id);
        if (strcmp(id, row->id) == 0) {
            return true;
        }
    }
    return false;
}

static void on_swept_run(void *arg, const struct job_run_row *row)
{
    struct scheduler *s = arg;
    if (row->cause != JOB_BY_RELEASE || row->state != JOB_RUN_STARTING) {
        return;
    }
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        for (size_t i = 0; d->release.halt != HALT_PAUSED && i < d->change_count; i++) {
            if (change_awaits(&d->changes[i], row)) {
                return;
            }
        }
    }
    emit_job_command(s, JOB_CMD_STOP, row->job_id, row->id)->reason =
        "Its release was cancelled, replaced or paused.";
    /* The next sweep shows whether that has worked. */
    timer_set(s, &s->runs.timer, later_ms(s->now.mono_ms, RUNS_AGAIN_MS));
}

static void on_swept_job(void *arg, const struct job_row *row)
{
    if (row->active_count > 0) {
        mu_strings_add(arg, row->job->id);
    }
}

void runs_sweep(struct scheduler *s)
{
    if (!s->runs.must_sweep) {
        return;
    }
    const struct job_views v = job_views_of(s);
    struct mu_strings busy = {0};
    s->runs.must_sweep = false;
    if (v.calls != NULL &&
        v.calls->jobs(v.instance, NULL, SIZE_MAX, on_swept_job, &busy) < 0) {
        timer_set(s, &s->runs.timer, later_ms(s->now.mono_ms, RUNS_AGAIN_MS));
    }
    for (size_t i = 0; v.calls != NULL && i < busy.count; i++) {
        (void)v.calls->runs(v.instance, busy.v[i], NULL, 0, on_swept_run, s);
    }
    mu_strings_release(&busy);
}

void runs_clear(struct scheduler *s)
{
    for (size_t i = 0; i < s->runs.requests.count; i++) {
        free(s->runs.requests.v[i].job_id);
        free(s->runs.requests.v[i].app_id);
    }
    MU_VEC_RELEASE(&s->runs.requests);
    timer_set(s, &s->runs.timer, MU_NEVER_MS);
    /* The last leader may have died before its sweep. */
    s->runs.must_sweep = true;
}

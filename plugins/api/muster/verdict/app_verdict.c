/* See app_verdict.h. */
#include "verdict/app_verdict.h"

#include <inttypes.h>
#include <string.h>

#include "apps/backups/recovery.h"
#include "apps/compose/wording.h"
#include "verdict/words.h"

/* A new instance normally gets an offer within this time. After this time, the status of
 * the app is "waiting". */
#define PLACING_MS 3000
/* An instance that fails again and again runs for a moment in between. Its app must not
 * look healthy in these moments. */
#define RECENT_MS 15000
/* For this long after a failure, the explanation of a running app's status mentions the
 * failure. */
#define MENTION_MS 600000

const char *mst_status_name(enum mst_status s)
{
    switch (s) {
    case MST_RUNNING:
        return "running";
    case MST_DEPLOYING:
        return "deploying";
    case MST_WAITING:
        return "waiting";
    case MST_FAILING:
        return "failing";
    case MST_UNHEALTHY:
        return "unhealthy";
    case MST_FINISHED:
        return "finished";
    case MST_SUSPENDED:
        return "suspended";
    }
    return "running";
}

uint32_t mst_unknown_count(const struct mst_app_facts *f)
{
    return f->crowd != NULL ? f->crowd->away.count : 0;
}

bool mst_is_first_release(const struct mst_app_facts *f)
{
    return f->deployment != NULL && f->row->number <= 1;
}

bool mst_is_cut_off(const struct mst_app_facts *f)
{
    /* An instance that has finished waits for no host. */
    bool needs_volumes =
        f->stranded.host != NULL && (!f->row->app->may_finish || f->queued != NULL);
    return f->row->app->instances > 0 && f->row->running == 0 &&
           (mst_unknown_count(f) > 0 || needs_volumes);
}

enum mst_absence mst_absence_of(const struct mst_app_facts *f)
{
    return mst_unknown_count(f) > 0 ? f->crowd->absence : f->stranded.absence;
}

/* Return true if d->waiting_for is about this app. The scheduler's text names only one
 * app of the step, as in "/a: 1 of 4 healthy, 2 not yet". */
static bool is_about(const struct mst_deployment *d, const char *app_id)
{
    return d->awaited_app != NULL && strcmp(d->awaited_app, app_id) == 0;
}

static void put_step(const struct mst_deployment *d, struct mu_buf *out)
{
    if (d->step > 0) {
        (void)mu_buf_printf(out, "step %zu of %zu: ", d->step, d->step_count);
    }
}

static void put_head(const struct mst_deployment *d, struct mu_buf *out)
{
    (void)mu_buf_puts(out, d->is_rollback ? "rolling back a release, " : "");
    put_step(d, out);
}

/* The details are on the page of the other app. */
static void put_other_app(const struct mst_deployment *d,
                          const struct mu_app *app,
                          struct mu_buf *out)
{
    put_step(d, out);
    (void)mu_buf_printf(out, "waits for %s", plug_name_beside(app, d->awaited_app));
}

void mst_put_lead(const struct mst_deployment *d,
                  const struct mu_app *app,
                  struct mu_buf *out)
{
    if (d->awaited_app != NULL && !is_about(d, app->id)) {
        put_other_app(d, app, out);
    } else {
        put_head(d, out);
    }
}

void mst_put_deployment(const struct mst_deployment *d,
                        const char *app_id,
                        struct mu_buf *out)
{
    put_head(d, out);
    if (is_about(d, app_id)) {
        (void)mu_buf_puts(out, strchr(d->waiting_for, ':') + 2);
    } else if (d->waiting_for != NULL && d->waiting_for[0] != '\0') {
        (void)mu_buf_printf(out, "waits for %s", d->waiting_for);
    } else {
        (void)mu_buf_puts(out, "it is almost done");
    }
}

/* ---- failing ---- */

/* Return the last failure if it happened with the app's current definition, otherwise
 * NULL. */
static const struct mu_task_failure *present_failure(const struct mst_app_facts *f)
{
    const struct mu_task_failure *last = f->row->last_failure;
    /* A failure of an older definition may have had a cause that the new definition has
     * removed. */
    return last != NULL && last->state != MU_TASK_FINISHED &&
                   last->version_ms >= f->row->app->last_config_ms
               ? last
               : NULL;
}

static bool is_failing(const struct mst_app_facts *f)
{
    const struct mu_task_failure *last = present_failure(f);
    /* The removal of the host must not hide that the instance waits for a restore. */
    if (last != NULL && last->state == MU_TASK_GONE_BY_OPERATOR &&
        f->row->app->backup_json != NULL) {
        return false;
    }
    /* The scheduler delays a launch after an instance has failed or finished. An instance
     * of a service should never end by itself, so both cases count as failing. */
    if (f->queued != NULL && f->queued->delay_left_ms > 0) {
        return true;
    }
    return last != NULL && f->row->given_up == 0 &&
           f->now_ms - last->wall_ms < RECENT_MS &&
           f->row->running < f->row->app->instances;
}

static void put_failure(const struct mu_task_failure *last, struct mu_buf *out)
{
    const char *message = last != NULL ? last->message : NULL;
    if (last != NULL && last->host != NULL && last->host[0] != '\0') {
        (void)mu_buf_printf(out, " on %s", last->host);
    }
    if (message != NULL && message[0] != '\0') {
        (void)mu_buf_printf(out, ": %s", message);
    }
}

static void why_failing(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mu_task_failure *last = present_failure(f);
    /* A program that ends with status 0 delays the next launch too, but is not recorded
     * as a failure. */
    (void)mu_buf_puts(out, last != NULL ? "the last instance failed"
                                        : "the last instance exited unexpectedly");
    put_failure(last, out);
    if (f->queued != NULL && f->queued->delay_left_ms > 0) {
        (void)mu_buf_puts(out, "; the next one starts in ");
        mst_put_span(out, f->queued->delay_left_ms);
    }
}

/* ---- waiting ---- */

static bool is_kept_waiting(const struct mst_app_facts *f)
{
    return f->queued != NULL && f->queued->count > 0 &&
           (f->queued->unused > 0 || f->now_ms - f->queued->since_ms >= PLACING_MS);
}

static void why_waiting(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mu_app *app = f->row->app;
    if (!mst_room_explain(f->room, app, out)) {
        (void)mu_buf_puts(out, f->queued->waiting_for != NULL ? f->queued->waiting_for
                                                              : "there is no offer yet");
    }
}

/* ---- the rest ---- */

/* Append a phrase such as "2 of 4 instances", or "the instance" if the app wants only one
 * instance. */
static void put_share(const struct mst_app_facts *f, uint32_t count, struct mu_buf *out)
{
    uint32_t all = f->row->app->instances;
    /* During an upgrade, an app can have more instances than it wants. "5 of 4" would
     * confuse people. */
    if (all <= 1 && count == 1) {
        (void)mu_buf_puts(out, "the instance");
    } else if (count <= all) {
        (void)mu_buf_printf(out, "%" PRIu32 " of %" PRIu32 " instances", count, all);
    } else {
        (void)mu_buf_printf(out, "%" PRIu32 " instances", count);
    }
}

/* Append why a health check fails. Returns false if that is not known. */
static bool put_sick(const struct mst_app_facts *f, const char *intro, struct mu_buf *out)
{
    const struct mst_example *e = f->crowd != NULL ? &f->crowd->sick : NULL;
    bool is_known = e != NULL && e->count > 0 && e->text != NULL;
    if (is_known) {
        (void)mu_buf_printf(out, "%s%s (%s)", intro, e->text, e->host);
    }
    return is_known;
}

/* Append which port is closed. Returns false if none is. */
static bool put_closed(const struct mst_app_facts *f, struct mu_buf *out)
{
    if (f->crowd == NULL || f->crowd->closed.count == 0) {
        return false;
    }
    (void)mu_buf_printf(out, "%s (%s)", f->crowd->closed.text, f->crowd->closed.host);
    return true;
}

uint32_t mst_failing_check_count(const struct mst_app_facts *f)
{
    uint32_t refusing = f->crowd != NULL ? f->crowd->refusing.all : 0;
    return f->row->unhealthy > refusing ? f->row->unhealthy - refusing : 0;
}

static void why_unhealthy(const struct mst_app_facts *f, struct mu_buf *out)
{
    put_share(f, f->row->unhealthy, out);
    (void)mu_buf_puts(out, f->row->unhealthy == 1 ? " is unhealthy" : " are unhealthy");
    (void)put_sick(f, ": ", out);
}

static void why_starting(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mst_example *e = f->crowd != NULL ? &f->crowd->starting : NULL;
    /* No task is starting, so the next instance has not been launched yet. */
    if (e == NULL || e->count == 0) {
        (void)mu_buf_printf(out, "%" PRIu32 " of %" PRIu32 " instances run",
                            f->row->running, f->row->app->instances);
        return;
    }
    put_share(f, e->count, out);
    (void)mu_buf_puts(out, e->count == 1 ? " starts on " : " start, one on ");
    (void)mu_buf_puts(out, e->host);
    if (e->text != NULL) {
        (void)mu_buf_printf(out, ": %s", e->text);
    }
}

static void why_away(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mst_example *e = &f->crowd->away;
    put_share(f, e->count, out);
    (void)mu_buf_printf(out, " cannot be reached, because the agent on %s is away",
                        e->host);
    if (f->crowd->doubted.running + f->crowd->doubted.staged > 0) {
        return; /* too early to advise giving up data: the agent may only be restarting */
    }
    if (f->row->app->backup_json != NULL) {
        (void)mu_buf_printf(out,
                            " with its volumes. If it will never come back, run 'muster "
                            "node remove %s'. The status then says how to %s",
                            e->host,
                            plug_backup_follows_role(f->row->app->backup_json)
                                ? "rebuild the instance"
                                : "go on");
    } else if (f->row->app->disk_count > 0) {
        (void)mu_buf_puts(out, " with its volumes. If it will never come back, give them "
                               "up with 'muster task kill --wipe TASK'");
    }
}

/* A program that ends every few minutes deserves attention, also while all instances
 * run. */
static void
mention_failure(const struct mst_app_facts *f, const char *intro, struct mu_buf *out)
{
    const struct mu_task_failure *last = present_failure(f);
    if (last != NULL && f->now_ms - last->wall_ms < MENTION_MS) {
        /* The clock may have been set back since the failure, so the difference below can
         * be negative. */
        (void)mu_buf_printf(out, "%san instance failed ", intro);
        mst_put_age(out, f->now_ms > last->wall_ms ? (uint64_t)(f->now_ms - last->wall_ms)
                                                   : 0);
        (void)mu_buf_puts(out, " ago");
        put_failure(last, out);
    }
}

/* Explain a deployment that waits for another app. If this app is also not ready, write
 * the reason for this app first. */
static void why_deploying_with(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mst_example *e = f->crowd != NULL ? &f->crowd->unchecked : NULL;
    if (put_sick(f, "a health check fails: ", out) || put_closed(f, out)) {
        (void)mu_buf_puts(out, "; ");
    } else if (e != NULL && e->count > 0) {
        (void)mu_buf_printf(out, "waits for %s (%s); ", e->text, e->host);
    }
    put_other_app(f->deployment, f->row->app, out);
}

static void why_deploying(const struct mst_app_facts *f, struct mu_buf *out)
{
    const struct mst_deployment *d = f->deployment;
    const char *sick = f->crowd != NULL ? f->crowd->sick.text : NULL;
    if (d->awaited_app != NULL && !is_about(d, f->row->app->id)) {
        why_deploying_with(f, out);
        return;
    }
    mst_put_deployment(d, f->row->app->id, out);
    /* Add why a health check fails, unless the scheduler's text already says so. If no
     * check has failed, for example because the instances are new, mention the app's last
     * failure instead. That failure may happen again. */
    bool is_told = sick != NULL && strstr(mu_buf_str(out), sick) != NULL;
    if (!is_told && !put_sick(f, "; a health check fails: ", out)) {
        mention_failure(f, "; ", out);
    }
}

static enum mst_status zero_wanted(const struct mst_app_facts *f, struct mu_buf *why)
{
    /* The app is suspended only when its last instance has ended. */
    uint32_t left = f->row->running + f->row->staged +
                    (f->crowd != NULL ? f->crowd->ending + f->crowd->doubted.running +
                                            f->crowd->doubted.staged
                                      : 0);
    if (left == 0 && f->lacks_hosts) {
        (void)mu_buf_puts(
            why, "no host that takes tasks meets its constraints and can run it");
        return MST_WAITING;
    }
    if (left == 0) {
        return MST_SUSPENDED;
    }
    if (left == 1) {
        (void)mu_buf_puts(why, "the last instance ends");
    } else {
        (void)mu_buf_printf(why, "%" PRIu32 " instances end", left);
    }
    return MST_DEPLOYING;
}

/* The scheduler launches no instance of a version whose deployment has ended before its
 * jobs have succeeded. */
static bool owes_jobs(const struct mst_app_facts *f)
{
    const struct mu_app_row *row = f->row;
    return row->app->jobs_before.count + row->app->depends_on_count > 0 &&
           row->ended == 0 && f->queued == NULL && row->running + row->staged == 0 &&
           (row->release == MU_RELEASE_FAILED || row->release == MU_RELEASE_CANCELLED);
}

/* Explain why missing instances will not start by themselves. Returns false if they will.
 */
static bool put_standstill(const struct mst_app_facts *f, struct mu_buf *why)
{
    const struct mu_app *app = f->row->app;
    const struct plug_phrase restart = plug_app_command(app, "restart", app->id + 1);
    if (f->row->given_up > 0) {
        (void)mu_buf_puts(why, "an instance has failed");
        put_failure(present_failure(f), why);
        (void)mu_buf_printf(why, ". It does not start again by itself: run '%s'",
                            restart.s);
    } else if (owes_jobs(f) && plug_has_project(app)) {
        (void)mu_buf_printf(why,
                            "it has not started, because a service that it depends on "
                            "has failed or was not ready. '%s' tries again",
                            restart.s);
    } else if (owes_jobs(f) && app->depends_on_count > 0) {
        (void)mu_buf_printf(
            why,
            "no instance has started, because an app or a job that it depends on was not "
            "ready. '%s' tries again",
            restart.s);
    } else if (owes_jobs(f)) {
        (void)mu_buf_printf(why,
                            "no instance starts until the jobs of 'release.before' have "
                            "succeeded. '%s' runs them again",
                            restart.s);
    }
    return f->row->given_up > 0 || owes_jobs(f);
}

/* With `whenUnhealthy`, an instance is starting until its check has no retries left. */
static bool was_never_healthy(const struct mst_app_facts *f)
{
    return f->row->app->when_unhealthy != MU_UNHEALTHY_AS_MARATHON &&
           f->row->healthy == 0 && f->crowd != NULL && f->crowd->sick.count > 0;
}

static enum mst_status judge_holder(const struct mst_app_facts *f, struct mu_buf *why)
{
    if (f->stranded.host != NULL) {
        (void)mu_buf_printf(why, "its volumes on %s cannot be reached", f->stranded.host);
        return MST_WAITING;
    }
    (void)mu_buf_puts(why, "it only holds volumes, and has no task");
    return MST_RUNNING;
}

enum mst_status mst_verdict_now(const struct mst_app_facts *f, struct mu_buf *why)
{
    const struct mu_app_row *row = f->row;
    /* The most important case comes first. A failure also explains why a deployment makes
     * no progress, so it is checked before the deployment. */
    if (row->app->instances == 0) {
        return zero_wanted(f, why);
    }
    if (f->deployment != NULL && f->deployment->is_paused &&
        row->release_failure != NULL) {
        mst_put_deployment(f->deployment, row->app->id, why);
        (void)mu_buf_printf(why, ". %s", row->release_failure->reason);
        return MST_FAILING;
    }
    if (is_failing(f)) {
        why_failing(f, why);
        return MST_FAILING;
    }
    if (is_kept_waiting(f)) {
        why_waiting(f, why);
        return MST_WAITING;
    }
    if (f->deployment != NULL) {
        why_deploying(f, why);
        return MST_DEPLOYING;
    }
    if (mst_failing_check_count(f) > 0) {
        why_unhealthy(f, why);
        return MST_UNHEALTHY;
    }
    if (mst_unknown_count(f) > 0 && row->running < row->app->instances) {
        why_away(f, why);
        return MST_WAITING;
    }
    if (was_never_healthy(f)) {
        (void)put_sick(f, "it is starting, and no instance is healthy yet: ", why);
        return MST_DEPLOYING;
    }
    if (put_standstill(f, why)) {
        return MST_FAILING;
    }
    if (put_closed(f, why)) {
        return f->crowd->refusing.all > 0 ? MST_UNHEALTHY : MST_DEPLOYING;
    }
    if (row->app->holds_only) {
        return judge_holder(f, why);
    }
    /* The scheduler would queue or stage a successor of any other instance. */
    if (row->app->may_finish && row->last_failure != NULL && row->staged == 0 &&
        f->queued == NULL && row->running < row->app->instances) {
        (void)mu_buf_printf(why, "%s exited with status 0. '%s' runs it again",
                            row->running == 0 ? "it has" : "a part of it has",
                            plug_app_command(row->app, "restart", row->app->id + 1).s);
        return row->running == 0 ? MST_FINISHED : MST_RUNNING;
    }
    if (row->running < row->app->instances) {
        why_starting(f, why);
        return MST_DEPLOYING;
    }
    /* It stays in sight until the next change, because the app does not run what its
     * owner has last asked for. A Compose project lists its releases instead, and a
     * later one may succeed without changing this service. */
    if (row->release_failure != NULL && row->release_failure->rollback_id != NULL &&
        !plug_is_project_service(row->app)) {
        (void)mu_buf_printf(why, "the last release was rolled back. %s",
                            row->release_failure->reason);
        return MST_RUNNING;
    }
    if (mst_unknown_count(f) > 0) {
        (void)mu_buf_printf(why, "others stand in for its instances on %s, which is away",
                            f->crowd->away.host);
        return MST_RUNNING;
    }
    mention_failure(f, "", why);
    return MST_RUNNING;
}

enum mst_status mst_app_verdict(const struct mst_app_facts *f, struct mu_buf *why)
{
    enum mst_status status = mst_verdict_now(f, why);
    if (mst_symptom(&f->symptoms) == NULL || status == MST_FINISHED) {
        return status;
    }
    if (status == MST_RUNNING) {
        mu_buf_clear(why);
    }
    mst_put_symptoms(&f->symptoms, why);
    if (status == MST_RUNNING) {
        mention_failure(f, "; ", why);
    }
    return status == MST_RUNNING || status == MST_DEPLOYING ? MST_FAILING : status;
}

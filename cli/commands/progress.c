/* See progress.h. */
#include "cli/commands/progress.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "base/check.h"
#include "cli/commands/logs.h"
#include "cli/commands/services.h"
#include "cli/connection/addresses.h"
#include "cli/connection/client.h"
#include "cli/connection/views.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/failure.h"
#include "cli/output/advice.h"
#include "cli/output/rollback_text.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/projects/numbers.h"
#include "cli/session.h"
#include "cli/volumes/snapshots.h"
#include "system/clock.h"

enum {
    /* How long watch_start() polls a new app, and the pause between two polls. */
    START_MS = 1000,
    START_PAUSE_MS = 100,
    /* How long it waits for agents that restart, or look for a new leader. */
    UNKNOWN_MS = 10 * 1000,
    UNKNOWN_PAUSE_MS = 500,
    /* How long the command waits for the last output of a failed release. */
    OUTPUT_MS = 3000,
    CRASHES_EVERY_MS = 2000,
    CRASHES_ASKED_MAX = 20
};

struct follow {
    struct cli_session *s;
    const char *deployment, *version, *app;
    /* Of cli_follow_apps(), else NULL. `app` then points to one of these ids. */
    const struct mu_strings *apps;
    enum cli_goal goal;
    const json_t *before, *after; /* of cli_follow_way_back(), else NULL */
    cli_await_app_cb await_app;   /* likewise */
    bool has_ended; /* an instance of a new app has ended without a failure */
    struct cli_status_line status;
    json_t *outcome;    /* the answer of GET /muster/deployments/ID; NULL: none */
    uint64_t failed_ms; /* when the command learnt that the release has failed */
    bool is_watched;    /* the wait has ended early, for `skips_watch` */
    json_t *crashed;    /* app id -> the log lines that were shown for its crash */
    uint64_t crashes_asked_ms;
};

/* The user of `muster compose` knows releases, and no deployments. */
static const char *change_noun(const struct cli_session *s)
{
    return cli_uses_compose_terms(s) ? "release" : "deployment";
}

/* The name of f->app. */
static const char *shown_name(const struct follow *f)
{
    return cli_service_name(f->s, f->app);
}

/* Say what the deployment waits for. Marathon has no such text, only the current actions.
 * The caller frees the result. */
static char *describe(const struct cli_session *s, const json_t *deployment)
{
    const char *waiting = cli_text(deployment, "waitingFor");
    if (waiting[0] != '\0') {
        return mu_xasprintf("The %s waits for %s", change_noun(s), waiting);
    }
    const json_t *action =
        json_array_get(json_object_get(deployment, "currentActions"), 0);
    return mu_xasprintf(
        "The %s is at step %d of %d: %s %s", change_noun(s),
        (int)cli_integer(deployment, "currentStep"),
        (int)cli_integer(deployment, "totalSteps"), cli_text(action, "action"),
        cli_service_name(
            s, cli_text(action, json_object_get(action, "pod") != NULL ? "pod" : "app")));
}

/* Read a pod, in the form that Marathon's API has for apps. */
static int read_pod(struct follow *f, const char *encoded, json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s?limit=1", encoded);
    int status = cli_ask(f->s, "GET", path, NULL, &r);
    if (cli_reply_is_good(&r)) {
        *out = json_pack("{s:s, s:I, s:I}", "version", cli_text(r.json, "version"),
                         "tasksRunning", cli_integer(r.json, "running"), "instances",
                         cli_integer(r.json, "instances"));
    }
    cli_reply_release(&r);
    return status;
}

/* Read the app. *out is NULL if the app is gone. */
static int read_app(struct follow *f, json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode_app(f->app);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s?embed=app.muster", encoded);
    int status = cli_ask(f->s, "GET", path, NULL, &r);
    bool is_missing = status == CLI_DONE && r.status == 404;
    *out = json_incref(json_object_get(r.json, "app"));
    cli_reply_release(&r);
    return is_missing ? read_pod(f, encoded, out) : status;
}

/* Return the app's last task failure if it belongs to the version that is being deployed.
 * Otherwise return NULL. */
static const json_t *failure_of(struct follow *f, const json_t *app)
{
    const json_t *failure = json_object_get(app, "lastTaskFailure");
    return cli_is(failure, "version", f->version) &&
                   !cli_is(failure, "state", "TASK_FINISHED")
               ? failure
               : NULL;
}

/* Say what the app waits for, in the words of Muster's own API. Marathon has only
 * the text of the deployment. The caller frees the result. */
static char *explain(struct follow *f, const json_t *deployment)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    char *text = NULL;
    if (f->app != NULL) {
        mu_auto_free char *id = cli_encode_app(f->app);
        /* Only the sentence is needed, so limit the list of tasks. */
        mu_auto_free char *path = mu_xasprintf("/muster/apps%s?limit=1", id);
        int status = cli_client_call(f->s->client, "GET", path, NULL, &answer, &err);
        json_t *row = status == 0 && answer.status == 200
                          ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
                          : NULL;
        const char *why = cli_text(row, "why");
        if (why[0] != '\0') {
            text =
                mu_xasprintf("%s is %s: %s", shown_name(f), cli_text(row, "status"), why);
        }
        json_decref(row);
        mu_buf_release(&answer.body);
    }
    return text != NULL ? text : describe(f->s, deployment);
}

/* For `muster run` one failure is enough: the user does not want to wait for further
 * attempts. */
static bool has_failed(struct follow *f)
{
    json_t *app = NULL;
    bool result = f->goal == CLI_APP_STAYS && read_app(f, &app) == CLI_DONE &&
                  failure_of(f, app) != NULL;
    json_decref(app);
    return result;
}

static int report_signed_out(struct follow *f)
{
    cli_status_line_clear(&f->status);
    cli_error(f->s, "The master has stopped accepting this token or password.");
    return CLI_FAILED;
}

/* The deployment is over or paused. Marathon does not know how it has ended. */
static int look_at_outcome(struct follow *f)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("/muster/deployments/%s", f->deployment);
    int status = cli_client_call(f->s->client, "GET", path, NULL, &answer, &err);
    json_decref(f->outcome);
    f->outcome = status == 0 && answer.status == 200
                     ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
                     : NULL;
    mu_buf_release(&answer.body);
    if (status < 0 || answer.status >= 500) {
        return status == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    }
    if (answer.status == 401) {
        return report_signed_out(f);
    }
    const json_t *failure = json_object_get(f->outcome, "failure");
    if (failure != NULL && f->failed_ms == 0) {
        f->failed_ms = rt_clock_now_ms();
    }
    bool awaits_output = json_is_true(json_object_get(failure, "awaits_output")) &&
                         rt_clock_now_ms() - f->failed_ms < OUTPUT_MS;
    return awaits_output || cli_is(f->outcome, "result", "running") ? CLI_LOOK_AGAIN
                                                                    : CLI_DONE;
}

/* Returns NULL after any failure, and prints nothing. */
static json_t *glance_at(struct cli_session *s, const char *path)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    bool is_good = cli_client_call(s->client, "GET", path, NULL, &answer, &err) == 0 &&
                   answer.status == 200;
    json_t *json =
        is_good ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL) : NULL;
    mu_buf_release(&answer.body);
    return json;
}

static void show_crash(struct follow *f, const char *id)
{
    struct cli_session *s = f->s;
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s", encoded);
    json_auto_t *answer = glance_at(s, path);
    const json_t *failure = failure_of(f, json_object_get(answer, "app"));
    if (failure == NULL) {
        return;
    }
    cli_status_line_clear(&f->status);
    cli_hint(s, "An instance of %s has failed: %s", cli_service_name(s, id),
             cli_text(failure, "message"));
    const struct cli_screen out = s->out;
    s->out = s->err;
    mu_auto_free char *shown = cli_say_crash_output(s, cli_text(failure, "taskId"));
    (void)json_object_set_new(f->crashed, id, json_string_nocheck(shown));
    s->out = out;
    cli_client_reset_patience(s->client);
}

/* A deployment may wait for minutes while an app crashes. Show the output, once for each
 * app. */
static void show_crashes(struct follow *f, const json_t *deployment)
{
    size_t i;
    const json_t *action;
    if (f->crashed == NULL ||
        rt_clock_now_ms() - f->crashes_asked_ms < CRASHES_EVERY_MS) {
        return;
    }
    json_array_foreach (json_object_get(deployment, "currentActions"), i, action) {
        const char *id = cli_text(action, "app");
        if (i < CRASHES_ASKED_MAX && id[0] != '\0' &&
            json_object_get(f->crashed, id) == NULL) {
            show_crash(f, id);
        }
    }
    f->crashes_asked_ms = rt_clock_now_ms();
}

static void report_readiness(struct cli_session *s, const json_t *outcome)
{
    size_t i;
    const json_t *one;
    json_array_foreach (json_object_get(outcome, "readiness"), i, one) {
        const char *app = cli_text(one, "app");
        if (json_is_false(json_object_get(one, "ready"))) {
            mu_auto_free char *why = cli_advice_for_app(s, "why", app);
            cli_hint(s, "Warning: %s is not ready. '%s' says why.",
                     cli_service_name(s, app), why);
        } else {
            cli_hint(s, "Warning: %s no longer listens on port %d.",
                     cli_service_name(s, app), (int)cli_integer(one, "closed_port"));
        }
    }
}

static bool only_watch_is_left(struct follow *f)
{
    mu_auto_free char *path = mu_xasprintf("/muster/deployments/%s", f->deployment);
    json_auto_t *row =
        f->s->skips_watch && f->goal == CLI_OTHER_GOAL ? glance_at(f->s, path) : NULL;
    bool is_left = json_is_true(json_object_get(row, "serves")) &&
                   !json_is_true(json_object_get(row, "crashing"));
    if (is_left) {
        cli_status_line_clear(&f->status);
        report_readiness(f->s, row);
    }
    return is_left;
}

/* Make the status line and the advice after a timeout name the app that is not ready. */
static void select_awaited_app(struct follow *f)
{
    if (f->apps == NULL || f->apps->count < 2) {
        return;
    }
    mu_auto_free char *path = mu_xasprintf("/muster/deployments/%s", f->deployment);
    json_auto_t *row = glance_at(f->s, path);
    for (size_t i = 0; i < f->apps->count; i++) {
        if (cli_is(row, "wait_app", f->apps->v[i])) {
            f->app = f->apps->v[i];
        }
    }
}

/* Poll the deployment. cli_wait() calls this function. */
static int look_at_deployment(void *arg)
{
    struct follow *f = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    int status = cli_client_call(f->s->client, "GET", "/v2/deployments?embed=waitingFor",
                                 NULL, &answer, &err);
    int result = status == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    json_t *all = status == 0 && answer.status == 200
                      ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
                      : NULL;
    if (status == 0 && answer.status == 401) {
        result = report_signed_out(f);
    } else if (json_is_array(all)) {
        /* The list has only running deployments. So a deployment that is missing has
         * ended. */
        const json_t *own = cli_find(all, "id", f->deployment);
        if (own == NULL || json_is_true(json_object_get(own, "paused"))) {
            result = look_at_outcome(f);
        } else if (only_watch_is_left(f)) {
            f->is_watched = true;
            result = CLI_DONE;
        } else {
            show_crashes(f, own);
            select_awaited_app(f);
            mu_auto_free char *text = explain(f, own);
            cli_status_line_show(&f->status, text);
            /* After a failure, stop waiting. report() prints the reason. */
            result = has_failed(f) ? CLI_DONE : CLI_LOOK_AGAIN;
        }
    }
    json_decref(all);
    mu_buf_release(&answer.body);
    return result;
}

static void print_result(struct follow *f, const char *result)
{
    json_t *traffic = json_object_get(f->outcome, "traffic");
    /* "s*" leaves out the member `app` if the change concerns several apps. */
    cli_print_json(f->s, json_pack("{s:s*, s:s, s:s, s:s, s:O*, s:O*}", "app", f->app,
                                   "deploymentId", f->deployment, "version", f->version,
                                   "result", result, "failure",
                                   json_object_get(f->outcome, "failure"), "traffic",
                                   json_array_size(traffic) > 0 ? traffic : NULL));
}

/* If the app's command is wrong, its task ends right after it starts, but by then the
 * deployment is already over. So watch the app for another second, unless it has health
 * checks. */
static int watch_start(struct follow *f, json_t **app)
{
    int status = CLI_DONE;
    uint64_t until_ms = rt_clock_now_ms() + START_MS;
    while (status == CLI_DONE && *app != NULL && failure_of(f, *app) == NULL &&
           json_array_size(json_object_get(*app, "healthChecks")) == 0 && !f->has_ended &&
           rt_clock_now_ms() < until_ms) {
        if (cli_interrupt_wait(&f->s->interrupt, START_PAUSE_MS)) {
            return CLI_INTERRUPTED;
        }
        json_decref(*app);
        status = read_app(f, app);
        /* An exit with status 0 is not recorded as a failure, so compare the counts. */
        f->has_ended =
            !cli_is(json_object_get(*app, "lastTaskFailure"), "state", "TASK_FINISHED") &&
            cli_integer(*app, "tasksRunning") < cli_integer(*app, "instances");
    }
    return status;
}

static int report_failure(struct follow *f, const json_t *failure)
{
    struct cli_session *s = f->s;
    if (s->wants_json) {
        print_result(f, "failing");
    }
    /* An exit with status 0 is not a task failure, but an app must keep running. */
    if (failure == NULL) {
        cli_error(s,
                  "%s has finished, and Muster starts it again. Apps are expected to "
                  "keep running.",
                  f->app);
    } else {
        cli_error(s, "%s does not run: %s", f->app, cli_text(failure, "message"));
        if (!s->wants_json) {
            cli_say_last_output(s, cli_text(failure, "taskId"));
        }
        cli_hint(s, "Muster retries with increasing delays.");
    }
    cli_hint(s, "To delete it: muster app delete %s", f->app + 1);
    return CLI_FAILED;
}

/* Marathon's API counts an instance on a silent host as running. Return how many are
 * known to run. */
static int count_running(struct follow *f, const json_t *app)
{
    int running = (int)cli_integer(app, "tasksRunning");
    mu_auto_free char *encoded = cli_encode_app(f->app);
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s?limit=1", encoded);
    uint64_t until_ms = rt_clock_now_ms() + UNKNOWN_MS;
    bool asks = cli_integer(app, "instances") > 0, has_doubted = false;
    while (asks) {
        struct cli_reply r;
        bool has_row =
            cli_ask(f->s, "GET", path, NULL, &r) == CLI_DONE && cli_reply_is_good(&r);
        bool has_unknown = has_row && cli_integer(r.json, "unknown") > 0;
        has_doubted = has_doubted || has_unknown;
        if (has_row && has_doubted) {
            running = (int)cli_integer(r.json, "running");
        }
        cli_reply_release(&r);
        asks = has_unknown && running < cli_integer(app, "instances") &&
               rt_clock_now_ms() < until_ms &&
               !cli_interrupt_wait(&f->s->interrupt, UNKNOWN_PAUSE_MS);
    }
    return running;
}

/* Print the result, and return the exit status. Fewer instances than wanted are a
 * failure: another client may have cancelled the deployment halfway. */
static int report_end(struct follow *f, const json_t *app)
{
    int running = count_running(f, app);
    int wanted = (int)cli_integer(app, "instances");
    const char *plural = running == 1 ? "" : "s";
    bool holds_only = json_is_true(json_object_get(app, "holdsOnly"));
    bool has_finished =
        running < wanted &&
        cli_is(json_object_get(app, "lastTaskFailure"), "state", "TASK_FINISHED");
    bool is_whole = running >= wanted || holds_only || has_finished;
    if (f->s->wants_json) {
        print_result(f, is_whole ? "done" : "incomplete");
    } else if (f->goal == CLI_APP_GONE) {
        cli_say(f->s, "%s is deleted.", f->app);
    } else if (wanted == 0) {
        cli_say(f->s, "%s is %s: it has no instances.", shown_name(f),
                cli_uses_compose_terms(f->s) ? "stopped" : "suspended");
    } else if (has_finished && running == 0) {
        cli_say(f->s, "%s has finished.", shown_name(f));
    } else if (holds_only) {
        cli_say(f->s, "%s holds its volumes.", shown_name(f));
    } else if (is_whole) {
        cli_say(f->s, "%s runs: %d instance%s.", shown_name(f), running, plural);
    }
    if (!is_whole) {
        cli_error(f->s, "The %s is over, but only %d of %d instances of %s run.",
                  change_noun(f->s), running, wanted, shown_name(f));
        mu_auto_free char *why = cli_advice_for_app(f->s, "why", f->app);
        cli_hint(f->s, "'%s' says why.", why);
    }
    return is_whole ? CLI_DONE : CLI_FAILED;
}

/* A deployment can succeed with an unhealthy instance, or change nothing. */
static int end_rollback(struct follow *f, const json_t *app)
{
    int status = cli_snapshots_have_followed(f->s, f->before, f->after)
                     ? f->await_app(f->s, f->app, f->deployment)
                     : CLI_FAILED;
    if (status == CLI_DONE) {
        return report_end(f, app);
    }
    if (f->s->wants_json) {
        print_result(f, "incomplete");
    }
    return status;
}

/* The deployment is over. Either it has succeeded, or another change has replaced it. The
 * version of the app shows which of the two happened. */
static int report_app(struct follow *f)
{
    json_t *app;
    int status = read_app(f, &app);
    if (status == CLI_DONE && f->goal == CLI_APP_STAYS) {
        status = watch_start(f, &app);
    }
    /* Versions are times in one format, so strcmp() finds the older one. If the change
     * has left the app as it was, the app keeps its older version. So an older version
     * also counts as success. */
    bool is_wanted =
        f->goal == CLI_APP_GONE
            ? app == NULL
            : app != NULL && strcmp(cli_text(app, "version"), f->version) <= 0;
    const json_t *failure = f->goal == CLI_APP_STAYS ? failure_of(f, app) : NULL;
    if (status != CLI_DONE) {
        /* The reason has been printed, or the user has pressed Ctrl-C. */
    } else if (!is_wanted) {
        status = CLI_FAILED;
        if (f->s->wants_json) {
            print_result(f, "replaced");
        }
        if (app == NULL) {
            cli_error(f->s, "%s was deleted in the meantime.", shown_name(f));
        } else if (f->s->project != NULL) {
            mu_auto_free char *list =
                cli_advice_for_project(f->s, "versions", f->s->project);
            cli_error(f->s, "Another release has replaced this one. See '%s'.", list);
        } else {
            cli_error(f->s,
                      "Another change has replaced this one. 'muster app show %s' shows "
                      "the app.",
                      f->app + 1);
        }
    } else if (failure != NULL || f->has_ended) {
        status = report_failure(f, failure);
    } else if (f->after != NULL) {
        status = end_rollback(f, app);
    } else {
        status = report_end(f, app);
    }
    json_decref(app);
    return status;
}

static int report_each_app(struct follow *f)
{
    if (f->apps == NULL) {
        return report_app(f);
    }
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < f->apps->count; i++) {
        f->app = f->apps->v[i];
        status = report_app(f);
    }
    return status;
}

void cli_explain_rollback(struct cli_session *s, const json_t *rollback)
{
    struct mu_strings lines = {0};
    cli_rollback_lines(rollback, cli_uses_compose_terms(s), &lines);
    for (size_t i = 0; i < lines.count; i++) {
        cli_hint(s, "  %s", lines.v[i]);
    }
    mu_strings_release(&lines);
}

/* f has followed a rollback to its end. */
static void explain_undone(const struct follow *f)
{
    enum { APPS_SHOWN = 30 }; /* each needs a request */
    json_t *versions = json_object_get(f->outcome, "versions"), *number;
    const char *id;
    size_t shown = 0;
    json_object_foreach (versions, id, number) {
        if (shown++ == APPS_SHOWN) {
            cli_hint(f->s,
                     f->s->project != NULL
                         ? "Further services are rolled back too."
                         : "'muster app versions APP' shows what the other apps were "
                           "rolled back to.");
            return;
        }
        mu_auto_free char *text = mu_xasprintf("%d", (int)json_integer_value(number));
        json_auto_t *answer = NULL;
        if (cli_view_versions(f->s, id, text, &answer) != CLI_DONE) {
            return;
        }
        const json_t *version = json_array_get(json_object_get(answer, "versions"), 0);
        if (cli_integer(version, "restores") == 0) {
            continue;
        }
        if (cli_uses_compose_terms(f->s)) {
            const json_t *definition = json_object_get(version, "definition");
            bool is_stopped = cli_integer(definition, "instances") == 0 &&
                              cli_is_service(definition) &&
                              !cli_is_volume_owner(definition);
            cli_hint(f->s, "%s is rolled back%s.", cli_service_name(f->s, id),
                     is_stopped ? ", and stays stopped" : "");
        } else {
            cli_hint(f->s, "%s is back at version %d.", id,
                     (int)cli_integer(version, "restores"));
        }
        cli_explain_rollback(f->s, version);
    }
}

static void say_rolled_back(const struct follow *failed)
{
    struct cli_session *s = failed->s;
    const struct cli_release_numbers n = cli_release_numbers_ask(s, failed->deployment);
    if (n.restored > 0) {
        cli_hint(s, "Release %d is rolled back. The project runs release %d again.",
                 n.own, n.restored);
    } else if (n.own > 0) {
        cli_hint(s, "Release %d is rolled back.", n.own);
    } else {
        cli_hint(s, "It is rolled back.");
    }
}

/* A pipeline should go on only when the old version serves again. */
static void follow_rollback(const struct follow *failed, const char *id)
{
    struct cli_session *s = failed->s;
    struct follow f = {.s = s, .deployment = id, .goal = CLI_UNDONE};
    cli_status_line_begin(&f.status, s, "The rollback");
    f.status.began_ms = failed->status.began_ms; /* --timeout holds for both together */
    int status = cli_wait(&f.status, look_at_deployment, &f);
    cli_status_line_clear(&f.status);
    if (status != CLI_DONE && s->project != NULL) {
        mu_auto_free char *why = cli_advice_for_project(s, "why", s->project);
        cli_hint(s, "The rollback continues. '%s' shows it.", why);
    } else if (status != CLI_DONE) {
        cli_hint(s, "The rollback continues. 'muster deployment list' shows it.");
    } else if (cli_is(f.outcome, "result", "cancelled")) {
        cli_hint(s, "Another change has replaced the rollback.");
    } else {
        explain_undone(&f);
        say_rolled_back(failed);
    }
    json_decref(f.outcome);
    cli_status_line_release(&f.status);
}

static char *without_digits(const char *text)
{
    char *copy = mu_xstrdup(text), *end = copy;
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9') {
            *end++ = *text;
        }
    }
    *end = '\0';
    return copy;
}

/* Whether show_crash() has printed these log lines. Two crashes with the same cause
 * differ in timestamps and process ids, so digits do not count. */
static bool is_output_shown(const struct follow *f, const json_t *failure)
{
    mu_auto_free char *shown =
        without_digits(cli_text(f->crashed, cli_text(failure, "app")));
    mu_auto_free char *output = without_digits(cli_text(failure, "output"));
    for (const char *rest = output; *rest != '\0';) {
        size_t len = strcspn(rest, "\n");
        mu_auto_free char *line = mu_xstrndup(rest, len);
        if (strstr(shown, line) == NULL) {
            return false;
        }
        rest += len + (rest[len] == '\n');
    }
    return shown[0] != '\0';
}

void cli_announce_failure(struct cli_session *s,
                          const char *deployment,
                          const json_t *failure)
{
    const char *name = cli_service_name(s, cli_text(failure, "app"));
    const char *reason = cli_text(failure, "reason");
    int number = cli_release_numbers_ask(s, deployment).own;
    if (number > 0) {
        cli_error(s, "Release %d has failed. %s: %s", number, name, reason);
    } else {
        cli_error(s, "The release of %s has failed. %s", name, reason);
    }
}

static int report_failed_release(struct follow *f, const json_t *failure)
{
    struct cli_session *s = f->s;
    const char *app = cli_text(failure, "app"), *rollback = cli_text(failure, "rollback");
    cli_announce_failure(s, f->deployment, failure);
    if (s->wants_json) {
        print_result(f, "failed");
    } else if (s->wishes == NULL || !is_output_shown(f, failure)) {
        /* Outside `muster compose`, scripts expect these lines on stdout. */
        cli_say_release_output(s, failure);
    } else {
        cli_say_whole_log_command(s, failure);
    }
    if (rollback[0] != '\0') {
        follow_rollback(f, rollback);
    } else if (cli_is(f->outcome, "phase", "paused")) {
        mu_auto_free char *undo = cli_release_undo_command(s, f->deployment);
        cli_hint(s, "It is paused. To roll back: %s", undo);
        cli_hint(s, "To %s: muster deployment promote %s",
                 plug_is_task_of_run(cli_text(failure, "task")) ? "run the job again"
                                                                : "go on all the same",
                 f->deployment);
    } else {
        cli_hint(s, "It is not rolled back, so %s keeps its new definition.",
                 cli_service_name(s, app));
        if (f->app == NULL && cli_release_numbers_ask(s, f->deployment).own != 1) {
            cli_hint(s,
                     "If the %s has changed or deleted other %s, they are rolled back.",
                     change_noun(s), cli_uses_compose_terms(s) ? "services" : "apps");
        }
    }
    return CLI_FAILED;
}

/* It was cancelled, or the app that has failed is hidden from the user. */
static int report_early_end(struct follow *f)
{
    if (f->s->wants_json) {
        print_result(f, "replaced");
    }
    cli_error(f->s, "The %s was cancelled or paused before it was done.",
              change_noun(f->s));
    return CLI_FAILED;
}

static void report_traffic(const struct follow *f)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(f->outcome, "traffic"), i, one) {
        const char *app = cli_service_name(f->s, cli_text(one, "app")),
                   *text = cli_text(one, "text");
        if (cli_is(one, "verdict", "worse") && f->s->has_compose) {
            /* The release may have changed further services. */
            cli_say(f->s, "Warning: %s: %s To roll back: muster compose rollback", app,
                    text);
        } else if (cli_is(one, "verdict", "worse")) {
            cli_say(f->s, "Warning: %s: %s To roll back: muster app rollback %s", app,
                    text, app);
        } else if (!cli_uses_compose_terms(f->s)) {
            cli_say(f->s, "%s: %s", app, text);
        }
    }
}

static void report_images(struct cli_session *s, const json_t *warnings)
{
    /* Docker Compose also runs what the host has under a tag, so this is no difference.
     */
    if (cli_uses_compose_terms(s) && s->has_compose) {
        return;
    }
    if (s->has_compose && json_is_string(json_array_get(warnings, 0))) {
        cli_hint(s, "Note: %s%s", json_string_value(json_array_get(warnings, 0)),
                 json_array_size(warnings) > 1
                     ? " 'muster app show' has such a note for further services."
                     : "");
        return;
    }
    for (size_t i = 0; json_is_string(json_array_get(warnings, i)); i++) {
        cli_hint(s, "Warning: %s", json_string_value(json_array_get(warnings, i)));
    }
}

static int report_watched(struct follow *f)
{
    if (f->s->wants_json) {
        print_result(f, "serving");
    }
    f->s->left_watch = true;
    if (f->s->has_more_steps) {
        return CLI_DONE;
    }
    cli_hint(f->s, "The new version has started. The cluster still monitors the release, "
                   "and 'muster compose up --wait' waits for the result.");
    return CLI_DONE;
}

static void report_unfinished(const struct follow *f, int status)
{
    struct cli_session *s = f->s;
    cli_hint(s, "%s The %s continues.",
             status == CLI_TIMED_OUT ? "Timed out." : "Stopped waiting.", change_noun(s));
    if (f->app != NULL && f->goal != CLI_APP_GONE) {
        mu_auto_free char *why = cli_advice_for_app(s, "why", f->app);
        cli_hint(s, "See what it waits for: %s", why);
    } else if (s->project != NULL) {
        mu_auto_free char *why = cli_advice_for_project(s, "why", s->project);
        cli_hint(s, "See what it waits for: %s", why);
    }
    mu_auto_free char *undo = cli_release_undo_command(s, f->deployment);
    cli_hint(s, "To cancel it: %s", undo);
}

static int report(struct follow *f, int status)
{
    struct cli_session *s = f->s;
    const json_t *failure = json_object_get(f->outcome, "failure");
    report_images(s, json_object_get(f->outcome, "warnings"));
    if (status == CLI_DONE && failure != NULL) {
        return report_failed_release(f, failure);
    }
    report_readiness(s, f->outcome);
    if (status == CLI_DONE && f->app == NULL && f->outcome != NULL &&
        !cli_is(f->outcome, "result", "succeeded")) {
        return report_early_end(f);
    }
    if (status == CLI_DONE && f->app != NULL) {
        return report_each_app(f);
    }
    if (s->wants_json) {
        print_result(f, status == CLI_DONE ? "done" : "running");
    }
    if (status == CLI_DONE) {
        if (!s->wants_json && !s->has_more_steps) {
            cli_say(s, f->goal == CLI_UNDONE ? "The deployment is undone."
                                             : "The change is done.");
        }
        if (f->goal == CLI_UNDONE) {
            explain_undone(f);
        }
    } else if (status == CLI_UNREACHABLE) {
        cli_error(s, "No master has responded for a minute.");
        /* The master has accepted the change with a 2xx status, so the registry holds it
         * (docs/mesos/marathon-api.md). */
        cli_hint(
            s, "The change is stored, and the next leader will continue the deployment.");
    } else {
        report_unfinished(f, status);
    }
    return status;
}

/* As in Marathon, the answer of POST /v2/apps is the app with its deployments. The
 * answers to other changes have the member `deploymentId`. */
static const char *deployment_of(const json_t *answer)
{
    const char *id = cli_text(answer, "deploymentId");
    if (id[0] != '\0') {
        return id;
    }
    return cli_text(json_array_get(json_object_get(answer, "deployments"), 0), "id");
}

int cli_refuse_locked(struct cli_session *s)
{
    if (s->project != NULL) {
        mu_auto_free char *why = cli_advice_for_project(s, "why", s->project);
        cli_error(s, "A running release is in the way. '%s' shows what it waits for.",
                  why);
    } else {
        cli_error(
            s, "A running deployment is in the way. 'muster deployment list' shows it.");
    }
    bool has_flag = s->wishes != NULL || cli_takes(s->command, GUARD_DEPLOYMENTS);
    cli_hint(s, "To cancel it and make this change, add %s.",
             has_flag ? "--cancel-deployments" : "--force");
    return CLI_CONFLICT;
}

static int refuse(struct cli_session *s, const struct cli_reply *reply)
{
    /* Marathon's answer 409 lists the deployments that lock the app. Without the list,
     * 409 means that the id is taken. */
    json_t *blocking = json_object_get(reply->json, "deployments");
    return json_array_size(blocking) > 0 ? cli_refuse_locked(s)
                                         : cli_reply_explain(s, reply);
}

/* The command may have joined a deployment that was waiting for a port already, so the
 * flag is no part of the change itself. */
static void allow_fewer_ports(const struct follow *f)
{
    struct cli_reply r;
    mu_auto_free char *path =
        mu_xasprintf("/muster/deployments/%s/allow-fewer-ports", f->deployment);
    if (cli_ask(f->s, "POST", path, NULL, &r) != CLI_DONE) {
        cli_hint(f->s, "Warning: --allow-fewer-ports has not reached the leader.");
    } else if (!cli_reply_is_good(&r) && r.status != 404) { /* 404: it is over */
        cli_hint(f->s, "Warning: --allow-fewer-ports has no effect. %s",
                 cli_text(r.json, "message"));
    }
    cli_reply_release(&r);
}

static int follow_reply(struct follow f, struct cli_reply *reply)
{
    struct cli_session *s = f.s;
    /* Ctrl-C stops waiting, and then the command says how to go on. Other signals end the
     * process as usual. */
    static const int signals[] = {SIGINT, 0};
    int status;
    if (!cli_reply_is_good(reply)) {
        status = refuse(s, reply);
        cli_reply_release(reply);
        return status;
    }
    f.deployment = deployment_of(reply->json);
    f.version = cli_text(reply->json, "version");
    if (cli_has(&s->args, CLI_FEWER_PORTS) && f.deployment[0] != '\0') {
        allow_fewer_ports(&f);
    }
    cli_status_line_begin(&f.status, s,
                          cli_uses_compose_terms(s) ? "The release" : "The deployment");
    json_auto_t *crashed = json_object();
    f.crashed = f.goal == CLI_APP_STAYS ? NULL : crashed;
    f.crashes_asked_ms = f.status.began_ms;
    if (cli_has(&s->args, CLI_DETACH)) {
        status = CLI_DONE;
        if (s->wants_json) {
            print_result(&f, "running");
        } else {
            cli_say(s, "Deployment %s has begun.", f.deployment);
        }
    } else {
        cli_interrupt_open(&s->interrupt, signals);
        status = cli_wait(&f.status, look_at_deployment, &f);
        /* The report takes the place of the status line. */
        cli_status_line_clear(&f.status);
        bool is_over = status == CLI_DONE;
        status = f.is_watched ? report_watched(&f) : report(&f, status);
        if (!s->wants_json) {
            report_traffic(&f);
        }
        if (is_over && !f.is_watched && f.goal != CLI_APP_STAYS) {
            cli_warn_of_hosts_behind(s);
        }
        cli_interrupt_close(&s->interrupt);
    }
    json_decref(f.outcome);
    cli_status_line_release(&f.status);
    cli_reply_release(reply);
    return status;
}

int cli_follow_change(struct cli_session *s,
                      struct cli_reply *reply,
                      enum cli_goal goal,
                      const char *app)
{
    return follow_reply((struct follow){.s = s, .app = app, .goal = goal}, reply);
}

int cli_follow_apps(struct cli_session *s,
                    struct cli_reply *reply,
                    const struct mu_strings *apps)
{
    MU_ASSERT(apps->count > 0);
    const struct follow f = {
        .s = s, .app = apps->v[0], .apps = apps, .goal = CLI_APP_RUNS};
    return follow_reply(f, reply);
}

int cli_follow_way_back(struct cli_session *s,
                        struct cli_reply *reply,
                        const char *app,
                        const json_t *before,
                        const json_t *after,
                        cli_await_app_cb await_app)
{
    const struct follow f = {.s = s,
                             .app = app,
                             .goal = CLI_APP_RUNS,
                             .before = before,
                             .after = after,
                             .await_app = await_app};
    return follow_reply(f, reply);
}

static bool has_id(const json_t *ids, const char *id)
{
    bool has = false;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *text = json_string_value(json_array_get(ids, i));
        has = has || (text != NULL && strcmp(text, id) == 0);
    }
    return has;
}

json_t *cli_find_deployment(const json_t *all, const char *app)
{
    size_t i;
    json_t *one;
    json_array_foreach (all, i, one) {
        if (has_id(json_object_get(one, "affectedApps"), app) ||
            has_id(json_object_get(one, "affectedPods"), app)) {
            return one;
        }
    }
    return NULL;
}

/* ---- waiting ---- */

enum {
    /* The pause between two polls is a share of the time so far, within two limits. So
     * the polling adds little to a short change, and a long change needs few polls. */
    PAUSE_SHARE = 50,
    FIRST_PAUSE_MS = 10,
    LONGEST_PAUSE_MS = 500,
    /* A failover takes seconds at most. After this time without an answer, give up. */
    PATIENCE_MS = 60000
};

static uint64_t timeout_of(const struct cli_session *s)
{
    uint64_t timeout_ms = MU_NEVER_MS;
    const char *timeout = cli_value(&s->args, CLI_TIMEOUT);
    if (timeout != NULL) {
        int status = mu_duration_parse(timeout, &timeout_ms, NULL);
        MU_ASSERT(status == 0); /* the parser of the arguments has checked it */
    }
    return timeout_ms;
}

int cli_wait(struct cli_status_line *line, int (*look)(void *arg), void *arg)
{
    uint64_t timeout_ms = timeout_of(line->s);
    uint64_t answered_ms = line->began_ms;
    for (;;) {
        uint64_t asked_ms = rt_clock_now_ms();
        int result = look(arg);
        uint64_t now_ms = rt_clock_now_ms();
        if (result >= 0) {
            return result;
        }
        if (result != CLI_LOOK_NO_ANSWER) {
            answered_ms = now_ms;
        } else if (now_ms - answered_ms > PATIENCE_MS) {
            return CLI_UNREACHABLE;
        } else {
            cli_status_line_show(line, "No master responds. Trying again.");
        }
        uint64_t spent_ms = now_ms - line->began_ms;
        if (spent_ms >= timeout_ms) {
            return CLI_TIMED_OUT;
        }
        uint64_t rest_ms = timeout_ms - spent_ms;
        /* A master that answers slowly, or not at all, is asked less often. */
        uint64_t pause_ms = FIRST_PAUSE_MS + spent_ms / PAUSE_SHARE +
                            2 * (now_ms - asked_ms) + (now_ms - answered_ms);
        pause_ms = pause_ms < LONGEST_PAUSE_MS ? pause_ms : LONGEST_PAUSE_MS;
        if (cli_interrupt_wait(&line->s->interrupt,
                               rest_ms < pause_ms ? rest_ms : pause_ms)) {
            return CLI_INTERRUPTED;
        }
    }
}

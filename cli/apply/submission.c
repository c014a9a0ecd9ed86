/* See submission.h. */
#include "cli/apply/submission.h"

#include <errno.h>

#include "base/alloc.h"
#include "cli/apply/commit.h"
#include "cli/apply/origin.h"
#include "cli/commands/progress.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"

static json_t *create_release_request(const struct cli_applying *a)
{
    const char *name;
    json_t *value, *secrets = json_object(), *request = json_copy(a->request);
    json_object_foreach (a->sources.stack.secrets, name, value) {
        (void)json_object_set_new(secrets, name,
                                  json_is_object(value)
                                      ? json_incref(value)
                                      : json_pack("{s:O}", "base64", value));
    }
    (void)json_object_del(request, "newestSecrets"); /* `secrets` implies it */
    (void)json_object_set_new(request, "secrets", secrets);
    (void)json_object_set(request, "jobs", a->sources.jobs.jobs);
    (void)json_object_set(request, "jobGroups", a->sources.jobs.groups);
    return request;
}

static int post_release(struct cli_applying *a,
                        const json_t *request,
                        bool is_dry,
                        const char *token)
{
    mu_auto_free char *path = cli_applying_target(a, "/muster/releases", is_dry, token);
    int status = cli_applying_post(a, path, request, is_dry);
    if (status != CLI_DONE || cli_reply_is_good(&a->reply)) {
        return status;
    }
    /* After 413, the parts may still fit into a request each. */
    if (a->reply.status == 404 || a->reply.status == 405 || a->reply.status == 501 ||
        a->reply.status == 413 || a->reply.status == 507) {
        return CLI_NEEDS_STEPS;
    }
    return cli_applying_explain(a);
}

static int plan_release(struct cli_applying *a)
{
    json_auto_t *request = create_release_request(a);
    int status = post_release(a, request, true, cli_value(&a->s->args, CLI_EXPECT));
    if (status != CLI_DONE) {
        return status;
    }
    a->diff = json_incref(json_object_get(a->reply.json, "appPlan"));
    a->job_diff = json_incref(json_object_get(a->reply.json, "jobPlan"));
    a->secrets = json_incref(json_object_get(a->reply.json, "changedSecrets"));
    a->origins = json_incref(json_object_get(a->reply.json, "origins"));
    return CLI_DONE;
}

static int send_release(struct cli_applying *a)
{
    json_auto_t *request = create_release_request(a);
    mu_auto_free char *commit = cli_applying_changes(a) ? cli_commit_find(a->s) : NULL;
    if (commit != NULL) {
        (void)json_object_set_new(request, "commit", json_string(commit));
    }
    mu_auto_free char *subject = commit != NULL ? cli_commit_subject(a->s) : NULL;
    if (subject != NULL) {
        (void)json_object_set_new(request, "subject", json_string(subject));
    }
    (void)json_object_set_new(request, "origins", cli_origins_describe(a));
    /* With the tokens, the leader makes only the change that the user has been shown. */
    mu_auto_free char *token =
        mu_xasprintf("%s.%s", cli_text(a->diff, "token"), cli_text(a->job_diff, "token"));
    int status = post_release(a, request, false, token);
    if (status != CLI_DONE) {
        return status;
    }
    a->result = json_incref(json_object_get(a->reply.json, "appPlan"));
    a->release = mu_xstrdup(json_string_value(json_object_get(a->reply.json, "release")));
    return CLI_DONE;
}

struct record_wait {
    struct cli_status_line line;
    const char *path;
    json_t *record;
};

/* A callback of cli_wait(). A record that is still deploying has a paused deployment, or
 * one that somebody else has begun, so waiting for it could take days. */
static int look_at_record(void *arg)
{
    struct record_wait *w = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc = cli_client_call(w->line.s->client, "GET", w->path, NULL, &answer, &err);
    json_decref(w->record);
    w->record = json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL);
    mu_buf_release(&answer.body);
    if (rc < 0 || answer.status >= 502) {
        return rc == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    }
    if (answer.status != 200 || cli_is(w->record, "phase", "done") ||
        cli_is(w->record, "phase", "deploying")) {
        return CLI_DONE;
    }
    if (json_object_get(w->record, "why") != NULL) {
        cli_status_line_show(&w->line, cli_text(w->record, "why"));
    }
    return CLI_LOOK_AGAIN;
}

static int report_record(const struct cli_applying *a, const json_t *record, int status)
{
    if (json_object_get(record, "problem") != NULL) {
        cli_error(a->s, "%s", cli_text(record, "problem"));
        return status == CLI_DONE ? CLI_CONFLICT : status;
    }
    if (cli_is(record, "result", "rolledBack")) {
        cli_hint(a->s, "The jobs and secrets of the release are rolled back too.");
        return CLI_FAILED;
    }
    if (cli_applying_has_job_action(a, "delete") &&
        !cli_is(record, "result", "succeeded") &&
        json_object_get(record, "unready") == NULL) {
        cli_hint(a->s, "No job is deleted unless the deployment succeeds, because a "
                       "rollback may need it.");
    }
    return status;
}

/* The next command of a script must find the jobs pruned, or taken back. */
static int conclude_release(struct cli_applying *a, int status, bool has_deployments)
{
    if (a->release == NULL ||
        (!cli_plan_changes(a->job_diff) && json_array_size(a->secrets) == 0)) {
        return status;
    }
    if ((has_deployments && cli_has(&a->s->args, CLI_DETACH)) ||
        (status != CLI_DONE && status != CLI_FAILED)) {
        return report_record(a, NULL, status);
    }
    mu_auto_free char *path = mu_xasprintf("/muster/releases/%s", a->release);
    struct record_wait w = {.path = path};
    cli_status_line_begin(&w.line, a->s, NULL);
    int waited = cli_wait(&w.line, look_at_record, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    json_auto_t *record = w.record;
    if (waited != CLI_DONE) {
        cli_hint(a->s, "Stopped waiting. The leader continues the jobs of the release.");
        return status == CLI_DONE ? waited : status;
    }
    return report_record(a, record, status);
}

const struct cli_apply_method cli_submission = {plan_release, send_release,
                                                conclude_release};

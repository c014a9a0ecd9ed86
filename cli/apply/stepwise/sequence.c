/* See sequence.h. */
#include "cli/apply/stepwise/sequence.h"

#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "cli/apply/commit.h"
#include "cli/apply/diff_text.h"
#include "cli/connection/addresses.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/session.h"

static json_t *job_request(const struct cli_applying *a)
{
    const struct cli_job_list *list = &a->sources.jobs;
    const struct cli_arguments *args = &a->s->args;
    json_t *groups = json_copy(list->groups);
    for (size_t i = 0; i < args->values.count; i++) {
        if (args->values.v[i].option == CLI_OWN_GROUP) {
            (void)json_array_append_new(groups, json_string(args->values.v[i].text));
        }
    }
    return json_pack("{s:O, s:o, s:O*, s:b, s:b}", "jobs", list->jobs, "groups", groups,
                     "keep", a->sources.stack.inactive, "prune", cli_has(args, CLI_PRUNE),
                     "force", cli_skips_guard(args, GUARD_JOB_RUNS));
}

static int check_needed_jobs(const struct cli_applying *a)
{
    size_t i;
    json_t *job;
    int status = CLI_DONE;
    json_array_foreach (json_object_get(a->job_diff, "jobs"), i, job) {
        const char *id = cli_text(job, "id");
        const json_t *app = cli_diff_app_with_job(a->diff, id);
        bool is_pruned = cli_is(job, "action", "delete");
        if (app != NULL && (is_pruned || cli_is(job, "action", "missing"))) {
            cli_error(a->s,
                      "%s names the job %s in release.before, but %s. Add the job to the "
                      "files, or correct the app.",
                      cli_text(app, "id"), id,
                      is_pruned ? "--prune would delete it" : "there is no such job");
            status = CLI_FAILED;
        }
    }
    return status;
}

/* The dry run of the jobs. It follows that of the apps, whose answer names the jobs that
 * they need. */
static int try_jobs(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    size_t i;
    json_t *app;
    json_auto_t *needed = json_array();
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        (void)json_array_extend(needed, json_object_get(app, "before")); /* optional */
    }
    bool has_jobs = a->sources.jobs.nodes.count + json_array_size(needed) > 0;
    if (!has_jobs && !cli_has(&s->args, CLI_PRUNE)) {
        return CLI_DONE;
    }
    json_auto_t *request = job_request(a);
    (void)json_object_set(request, "needed", needed);
    (void)json_object_set_new(request, "allWarnings", json_boolean(a->is_diff));
    int status = cli_applying_post(a, "/muster/jobs?dryRun=true", request, true);
    /* 501: the masters run no job scheduler. */
    if (status != CLI_DONE ||
        (!has_jobs && (cli_lacks_route(&a->reply) || a->reply.status == 501))) {
        return status;
    }
    if (cli_lacks_route(&a->reply)) {
        cli_error(s, "%s does not know jobs, so nothing is changed.",
                  cli_client_shown_url(s->client));
        cli_hint(s, "All masters need 'jobs' in --api.");
        return CLI_FAILED;
    }
    if (!cli_reply_is_good(&a->reply)) {
        return cli_applying_explain(a);
    }
    a->job_diff = json_incref(a->reply.json);
    return check_needed_jobs(a);
}

/* Store the jobs of the files, or delete the others. The master changes a job only if it
 * has the version that the dry run has seen. */
static int send_jobs(struct cli_applying *a, bool prunes)
{
    size_t i;
    json_t *job, *expected = json_object();
    json_auto_t *request = job_request(a);
    json_array_foreach (json_object_get(a->job_diff, "jobs"), i, job) {
        if (prunes ? cli_is(job, "action", "delete")
                   : json_object_get(job, "changes") != NULL) {
            (void)json_object_set(expected, cli_text(job, "id"),
                                  json_object_get(job, "version"));
        }
    }
    if (prunes) {
        /* Others may have changed or created jobs during the deployment. Those stay. */
        json_t *ids = json_array();
        const char *id;
        json_object_foreach (expected, id, job) {
            (void)json_array_append_new(ids, json_string(id));
        }
        (void)json_object_set_new(request, "delete", ids);
        (void)json_object_set_new(request, "jobs", json_array());
    }
    (void)json_object_set_new(request, "prune", json_false());
    (void)json_object_set_new(request, "expected", expected);
    int status = cli_applying_post(a, "/muster/jobs", request, false);
    return status != CLI_DONE || cli_reply_is_good(&a->reply) ? status
           : json_object_get(a->reply.json, "details") != NULL
               ? cli_applying_explain(a)
               : cli_reply_explain(a->s, &a->reply);
}

/* Store the secrets of Compose files without rolling their apps, because the one
 * deployment of this command does that. A dry run only fills a->secrets. */
static int put_secrets(struct cli_applying *a, bool is_dry)
{
    const char *name;
    json_t *value;
    int status = CLI_DONE;
    json_object_foreach (a->sources.stack.secrets, name, value) {
        if (json_is_object(value)) {
            cli_error(a->s,
                      "Stored variables need a leader that takes the release in one "
                      "request. Load the extension projects on the masters.");
            return CLI_FAILED;
        }
        status = is_dry ? CLI_DONE : cli_turn_confirm(&a->turn);
        if (status != CLI_DONE) {
            break;
        }
        MU_AUTO_BUF(bytes, json_string_length(value) + 1);
        struct cli_reply r;
        mu_auto_free char *encoded = cli_encode_app(name);
        mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s?roll=false%s", encoded,
                                               is_dry ? "&dryRun=true" : "");
        int rc = base64_decode(json_string_value(value), json_string_length(value),
                               BASE64_PADDED, &bytes);
        MU_ASSERT(rc == 0);
        status = cli_put_bytes(a->s, path, mu_buf_str(&bytes), bytes.len, &r);
        if (status == CLI_DONE && !cli_reply_is_good(&r)) {
            status = cli_reply_explain(a->s, &r);
        } else if (is_dry && json_is_true(json_object_get(r.json, "changed"))) {
            (void)json_array_append_new(a->secrets, json_string(name));
        }
        cli_reply_release(&r);
        if (status != CLI_DONE) {
            break;
        }
    }
    return status;
}

static int try_apps(struct cli_applying *a)
{
    mu_auto_free char *path = cli_applying_target(a, "/muster/apply", true, a->token);
    int status = cli_applying_post(a, path, a->request, true);
    return status != CLI_DONE || cli_reply_is_good(&a->reply) ? status
                                                              : cli_applying_explain(a);
}

static int plan_in_steps(struct cli_applying *a)
{
    const char *token = a->token;
    a->secrets = json_array();
    int status = try_apps(a);
    status = status != CLI_DONE ? status : put_secrets(a, true);
    if (status == CLI_DONE && json_array_size(a->secrets) > 0) {
        /* Ask again, as if the new values were stored. */
        (void)json_object_set(a->request, "changedSecrets", a->secrets);
        status = cli_applying_ask_apps(a, true, token);
        (void)json_object_del(a->request, "changedSecrets");
    }
    a->diff = json_incref(a->reply.json);
    /* One attempt shall name the faults of both kinds. */
    int job_status =
        status == CLI_DONE || (a->has_faults && a->sources.jobs.nodes.count > 0)
            ? try_jobs(a)
            : status;
    if (status == CLI_DONE && job_status == CLI_DONE && token != NULL &&
        cli_plan_changes(a->job_diff) && !cli_is(a->job_diff, "token", a->job_token)) {
        cli_error(a->s, "Somebody has changed one of the jobs since the diff, or the "
                        "token is that of a diff with other jobs or options.");
        cli_hint(a->s, CLI_STALE_HINT);
        return CLI_CONFLICT;
    }
    /* The dry run has checked the token if an app changes. */
    if (status == CLI_DONE && !a->is_diff && token != NULL &&
        json_array_size(a->secrets) > 0 && !cli_is(a->diff, "token", a->token)) {
        cli_error(a->s, "Somebody has changed one of the apps since the diff.");
        cli_hint(a->s, CLI_STALE_HINT);
        return CLI_CONFLICT;
    }
    return status != CLI_DONE ? status : job_status;
}

static void add_applied_ids(const json_t *rows, json_t *ids)
{
    size_t i;
    const json_t *row;
    json_array_foreach (rows, i, row) {
        if (!cli_is(row, "action", "unlisted") && !cli_is(row, "action", "missing")) {
            (void)json_array_append(ids, json_object_get(row, "id"));
        }
    }
}

static void announce_apply(struct cli_session *s,
                           const json_t *diff,
                           const json_t *job_diff,
                           const json_t *secrets,
                           bool has_changes)
{
    const char *name;
    json_t *unused, *ids = json_array(), *names = json_array();
    json_auto_t *values =
        json_deep_copy(secrets); /* jansson has no loop for a constant */
    json_object_foreach (values, name, unused) {
        (void)json_array_append_new(names, json_string(name));
    }
    add_applied_ids(json_object_get(diff, "apps"), ids);
    add_applied_ids(json_object_get(job_diff, "jobs"), ids);
    mu_auto_free char *commit = has_changes ? cli_commit_find(s) : NULL;
    json_auto_t *request = json_pack("{s:o, s:o, s:s*, s:b}", "ids", ids, "secrets",
                                     names, "commit", commit, "changed", has_changes);
    mu_auto_free char *body = json_dumps(request, JSON_COMPACT);
    struct cli_answer a = {0};
    struct mu_error err;
    int rc = cli_client_call(s->client, "POST", "/muster/projects", body, &a, &err);
    if (commit != NULL && (rc < 0 || a.status == 409 || a.status > 501)) {
        cli_hint(s, "Warning: The release may lack its git commit, because the leader "
                    "could not store it.");
    }
    mu_buf_release(&a.body);
}

static int send_change(struct cli_applying *a)
{
    int status = put_secrets(a, false);
    if (status != CLI_DONE) {
        return status;
    }
    a->steps.has_sent_secrets |= json_array_size(a->secrets) > 0;
    if (cli_applying_has_job_action(a, "create") ||
        cli_applying_has_job_action(a, "update")) {
        status = send_jobs(a, false);
        a->steps.has_sent_jobs |= status == CLI_DONE;
    }
    /* A later dry run does not see that these jobs have changed. */
    if (a->steps.has_sent_jobs || a->steps.has_sent_secrets) {
        const struct cli_dry_runs runs = cli_applying_dry_runs(a);
        json_t *owed = cli_again_choose(&runs, false);
        json_decref(a->steps.owed);
        a->steps.owed = owed;
    }
    const char *token = a->token != NULL ? a->token : cli_text(a->diff, "token");
    return status != CLI_DONE ? status : cli_applying_ask_apps(a, false, token);
}

void cli_stepwise_report(const struct cli_applying *a)
{
    if (a->steps.has_sent_jobs) {
        cli_hint(a->s,
                 "The jobs are stored, although the change of the apps has failed.");
    }
    for (size_t i = 0; i < json_array_size(a->steps.owed); i++) {
        cli_hint(a->s,
                 "If the next 'muster apply' does not run the changed job: muster job "
                 "start %s",
                 json_string_value(json_array_get(a->steps.owed, i)));
    }
    if (a->steps.has_sent_secrets) {
        cli_hint(a->s, "The new values of the secrets are stored. The apps get them with "
                       "the next 'muster apply'.");
    }
}

static int prune_jobs(struct cli_applying *a)
{
    int status = cli_turn_resume(&a->turn);
    if (a->turn.state == CLI_TURN_DENIED) {
        cli_hint(a->s, "No job is deleted, because a later 'muster apply' may need it.");
        return status;
    }
    status = status != CLI_DONE ? status : send_jobs(a, true);
    cli_turn_end(&a->turn);
    return status;
}

static int send_in_steps(struct cli_applying *a)
{
    const struct cli_stack *stack = &a->sources.stack;
    announce_apply(a->s, a->diff, a->job_diff, stack->secrets, cli_applying_changes(a));
    if (!cli_applying_changes(a)) {
        return CLI_DONE;
    }
    int status = send_change(a);
    if (status != CLI_DONE) {
        return status;
    }
    a->result = json_incref(a->reply.json);
    /* The leader learns of a project's secrets from its apps, and a part may have none.
     */
    if (a->steps.has_sent_secrets &&
        json_array_size(json_object_get(stack->group, "apps")) == 0) {
        announce_apply(a->s, NULL, NULL, stack->secrets, false);
    }
    return CLI_DONE;
}

static int conclude_steps(struct cli_applying *a, int status, bool has_deployments)
{
    if (!cli_applying_has_job_action(a, "delete")) {
        return status;
    }
    if (has_deployments && (status != CLI_DONE || cli_has(&a->s->args, CLI_DETACH))) {
        cli_hint(a->s, "No job is deleted yet, because a rollback may need it. Repeat "
                       "the command when the deployment has succeeded.");
        return status;
    }
    return prune_jobs(a);
}

const struct cli_apply_method cli_stepwise = {plan_in_steps, send_in_steps,
                                              conclude_steps};

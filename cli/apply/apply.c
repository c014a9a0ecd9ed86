/* See apply.h. Both commands begin with a dry run. `muster apply` then sends the same
 * definitions again, with the token of that dry run.
 *
 * Jobs have a route and a store of their own. Both dry runs must pass before anything is
 * stored. The jobs are stored before the apps, whose releases may run them. They are
 * deleted after the deployment, because its rollback would need them again.
 *
 * All writes happen in the command's turn (turn.h). If the cluster changes before they
 * are done, the command starts over with the images that it has built. */
#include "cli/apply/apply.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "cli/apply/again.h"
#include "cli/apply/corrected.h"
#include "cli/apply/counted_ports.h"
#include "cli/apply/diff_text.h"
#include "cli/apply/faults.h"
#include "cli/apply/gateways.h"
#include "cli/apply/losses.h"
#include "cli/apply/sources.h"
#include "cli/apply/turn.h"
#include "cli/command.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/https/certificates.h"
#include "cli/images/pulls.h"
#include "cli/output/status_line.h"
#include "cli/projects/requests.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/folders.h"
#include "cli/volumes/replaced.h"
#include "os/beyond_posix.h"

#define APPLY_PATH_MAX ((size_t)64 * 1024)
#define STALE_HINT                                                                       \
    "No app is changed. 'muster diff' shows what the files would overwrite."

enum { STALE_TRIES = 10 };

struct applying {
    struct cli_session *s;
    struct cli_sources sources;
    struct cli_turn turn;
    unsigned stale_count;
    bool has_sent_secrets, has_sent_jobs, has_sent_files;
    json_t *request;
    json_t *owed;      /* see struct cli_dry_runs */
    json_t *treated;   /* the sources' next `restarting`; NULL after the dry runs */
    bool has_withheld; /* see cli_corrected_withhold() */
    bool is_diff;
    json_t *diff;     /* the answer to the dry run */
    json_t *job_diff; /* the same for jobs; NULL: the master was not asked */
    /* The two parts of --expect=APPS.JOBS. NULL without that option. */
    char *token, *job_token;
    json_t *secrets; /* the names of the Compose files' secrets that change */
    /* The request that is being sent. */
    const char *path, *body;
    bool has_contact, has_faults;
    struct cli_reply reply;
};

/* ---- requests ---- */

/* A callback of cli_wait(). The request may be repeated: if the first one has arrived,
 * the second finds nothing to change, and names the deployment that runs. */
static int send_definitions(void *arg)
{
    struct applying *a = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc = cli_client_call(a->s->client, "POST", a->path, a->body, &answer, &err);
    cli_reply_release(&a->reply);
    a->reply.status = rc == 0 ? answer.status : 0;
    a->reply.json =
        json_loadb(mu_buf_str(&answer.body), answer.body.len, JSON_ALLOW_NUL, NULL);
    mu_buf_release(&answer.body);
    if (rc == MU_E_UNAVAILABLE && !a->has_contact) {
        return cli_refuse_unreachable(a->s, &err);
    }
    a->has_contact = true;
    return rc == -ECANCELED ? CLI_INTERRUPTED
           : rc < 0 || (a->reply.status >= 502 && a->reply.status <= 504)
               ? CLI_LOOK_NO_ANSWER
               : CLI_DONE;
}

static bool lacks_route(const struct cli_reply *r)
{
    return cli_reply_has_no_route(r) || r->status == 405;
}

/* The next turn tells a mere scaling from a change that must not be overwritten. */
static bool may_start_over(struct applying *a)
{
    return a->turn.state == CLI_TURN_HELD && !cli_has(&a->s->args, CLI_EXPECT) &&
           a->stale_count++ < STALE_TRIES;
}

static int explain_refusal(struct applying *a)
{
    struct cli_session *s = a->s;
    const json_t *details = json_object_get(a->reply.json, "details");
    if (lacks_route(&a->reply)) {
        cli_error(s, "%s does not know 'muster %s'.", cli_client_shown_url(s->client),
                  s->command->name);
        cli_hint(s, "All masters need version 0.2.0 or later, and 'marathon' in --api. "
                    "Until then, use 'muster import --replace'.");
        return CLI_FAILED;
    }
    if (a->reply.status == 403 && a->treated != NULL && !a->has_faults &&
        cli_corrected_withhold(s, &a->sources, details, a->treated)) {
        a->has_withheld = true;
        return CLI_FAILED;
    }
    if (json_is_array(details)) {
        if (!a->has_faults) {
            cli_error(s, "%s", cli_text(a->reply.json, "message"));
        }
        a->has_faults = true;
        cli_faults_print(s, &a->sources, details);
        return CLI_FAILED;
    }
    bool is_stale =
        a->reply.status == 409 && json_object_get(a->reply.json, "deployments") == NULL;
    const json_t *obstacle =
        json_array_get(json_object_get(a->reply.json, "deployments"), 0);
    if (obstacle != NULL && !a->is_diff) {
        return cli_turn_await(&a->turn, cli_text(obstacle, "id"));
    }
    if (is_stale && may_start_over(a)) {
        return CLI_START_OVER;
    }
    bool is_too_large = a->reply.status == 413;
    int status = cli_follow_change(s, &a->reply, CLI_OTHER_GOAL, NULL);
    if (is_stale) {
        cli_hint(s, STALE_HINT);
    } else if (is_too_large) {
        cli_hint(s, "The definitions and their files are too large for one change. Apply "
                    "them in parts.");
    }
    return status;
}

/* Returns CLI_DONE for every answer, which a->reply then has. */
static int
post_change(struct applying *a, const char *path, const json_t *request, bool is_dry)
{
    struct cli_session *s = a->s;
    struct cli_status_line line;
    int status = is_dry ? CLI_DONE : cli_turn_confirm(&a->turn);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *body = json_dumps(request, JSON_COMPACT);
    a->path = path;
    a->body = body;
    cli_status_line_begin(&line, s, "The change");
    status = cli_wait(&line, send_definitions, a);
    cli_status_line_clear(&line);
    cli_status_line_release(&line);
    a->path = a->body = NULL;
    for (const char *text; (text = cli_client_next_warning(s->client)) != NULL;) {
        cli_hint(s, "%s", text);
    }
    if (status != CLI_DONE && a->has_contact) {
        cli_error(s, "No leader has answered in time. %s",
                  cli_text(a->reply.json, "message"));
        cli_hint(
            s, "%s",
            is_dry ? "Nothing is changed."
                   : "The change may have been made. It is safe to repeat the command.");
    }
    return status;
}

/* A leader before 0.5.0 knows no `digests`. It resolves the tags of the services that
 * change, but cannot give a pulled image to the others. */
static int post_without_digests(struct applying *a, const char *path, bool is_dry)
{
    json_auto_t *digests = json_incref(json_object_get(a->request, "digests"));
    (void)json_object_del(a->request, "digests");
    int status = post_change(a, path, a->request, is_dry);
    const char *id;
    const json_t *digest;
    json_object_foreach (digests, id, digest) {
        const json_t *change = cli_find(json_object_get(a->reply.json, "apps"), "id", id);
        const json_t *app =
            cli_find(json_object_get(a->sources.stack.group, "apps"), "id", id);
        const json_t *docker =
            json_object_get(json_object_get(app, "container"), "docker");
        if (status == CLI_DONE && change != NULL &&
            json_array_size(json_object_get(change, "replaces")) == 0) {
            status = cli_pulls_check_current(a->s, id, cli_text(docker, "image"),
                                             json_string_value(digest));
        }
    }
    return status;
}

/* On success, a->reply has the answer. token may be NULL. */
static int ask_to_apply(struct applying *a, bool is_dry, const char *token)
{
    struct cli_session *s = a->s;
    MU_AUTO_BUF(path, APPLY_PATH_MAX);
    (void)mu_buf_printf(&path, "/muster/apply?dryRun=%s%s%s%s", is_dry ? "true" : "false",
                        a->is_diff ? "&allWarnings=true" : "",
                        cli_has(&s->args, CLI_PRUNE) ? "&prune=true" : "",
                        cli_has(&s->args, CLI_FORCE) ? "&force=true" : "");
    for (size_t i = 0; i < s->args.values.count; i++) {
        if (s->args.values.v[i].option == CLI_OWN_GROUP) {
            mu_auto_free char *group = cli_encode_app(s->args.values.v[i].text);
            (void)mu_buf_printf(&path, "&group=%s", group);
        }
    }
    if (token != NULL) {
        mu_auto_free char *encoded = cli_encode(token);
        (void)mu_buf_printf(&path, "&expect=%s", encoded);
    }
    int status = post_change(a, mu_buf_str(&path), a->request, is_dry);
    if (status == CLI_DONE &&
        cli_find(json_object_get(a->reply.json, "details"), "path", "/digests") != NULL) {
        status = post_without_digests(a, mu_buf_str(&path), is_dry);
    }
    return status != CLI_DONE             ? status
           : cli_reply_is_good(&a->reply) ? CLI_DONE
                                          : explain_refusal(a);
}

/* ---- jobs ---- */

static json_t *job_request(const struct applying *a)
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
                     "force", cli_has(args, CLI_FORCE));
}

static int check_needed_jobs(const struct applying *a)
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

/* The dry run of the jobs. It follows that of the apps, whose answer tells whether the
 * master is new enough to be asked about files without jobs. */
static int try_jobs(struct applying *a)
{
    struct cli_session *s = a->s;
    size_t i;
    json_t *app;
    json_auto_t *needed = json_array();
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        (void)json_array_extend(needed, json_object_get(app, "before")); /* optional */
    }
    bool has_jobs = a->sources.jobs.nodes.count + json_array_size(needed) > 0;
    if (!has_jobs && !(cli_has(&s->args, CLI_PRUNE) &&
                       json_is_true(json_object_get(a->diff, "knowsJobs")))) {
        return CLI_DONE;
    }
    json_auto_t *request = job_request(a);
    (void)json_object_set(request, "needed", needed);
    (void)json_object_set_new(request, "allWarnings", json_boolean(a->is_diff));
    int status = post_change(a, "/muster/jobs?dryRun=true", request, true);
    /* 501: the masters run no job scheduler. */
    if (status != CLI_DONE ||
        (!has_jobs && (lacks_route(&a->reply) || a->reply.status == 501))) {
        return status;
    }
    if (lacks_route(&a->reply)) {
        cli_error(s, "%s does not know jobs, so nothing is changed.",
                  cli_client_shown_url(s->client));
        cli_hint(s, "All masters need version 0.2.0 or later, and 'jobs' in --api.");
        return CLI_FAILED;
    }
    if (!cli_reply_is_good(&a->reply)) {
        return explain_refusal(a);
    }
    a->job_diff = json_incref(a->reply.json);
    return check_needed_jobs(a);
}

static bool has_job_action(const struct applying *a, const char *action)
{
    return cli_find(json_object_get(a->job_diff, "jobs"), "action", action) != NULL;
}

/* Store the jobs of the files, or delete the others. The master changes a job only if it
 * has the version that the dry run has seen. */
static int send_jobs(struct applying *a, bool prunes)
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
    int status = post_change(a, "/muster/jobs", request, false);
    return status != CLI_DONE || cli_reply_is_good(&a->reply) ? status
           : json_object_get(a->reply.json, "details") != NULL
               ? explain_refusal(a)
               : cli_reply_explain(a->s, &a->reply);
}

/* ---- the dry runs ---- */

/* Store the secrets of Compose files without rolling their apps, because the one
 * deployment of this command does that. A dry run only fills a->secrets. */
static int put_secrets(struct applying *a, bool is_dry)
{
    const char *name;
    json_t *value;
    int status = CLI_DONE;
    json_object_foreach (a->sources.stack.secrets, name, value) {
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

static bool is_changed(const json_t *diff)
{
    return json_is_true(json_object_get(diff, "changed"));
}

static int make_dry_runs(struct applying *a)
{
    if (cli_has(&a->s->args, CLI_BUILD) && cli_has(&a->s->args, CLI_NO_BUILD)) {
        cli_error(a->s, "Give --build or --no-build, not both.");
        return CLI_USAGE;
    }
    int status = a->sources.definitions == NULL ? cli_sources_read(a->s, &a->sources)
                                                : cli_sources_renew(a->s, &a->sources);
    if (status != CLI_DONE) {
        return status;
    }
    const char *name;
    json_t *unused, *names = json_array();
    json_object_foreach (a->sources.stack.secrets, name, unused) {
        (void)json_array_append_new(names, json_string(name));
    }
    a->request = json_pack("{s:O, s:o, s:O*}", "definitions", a->sources.definitions,
                           "newestSecrets", names, "keep", a->sources.stack.inactive);
    /* Only a Compose project has this field. */
    (void)json_object_set(a->request, "digests", a->sources.stack.digests);
    a->secrets = json_array();
    const char *token = cli_value(&a->s->args, CLI_EXPECT);
    if (token != NULL) {
        size_t len = strcspn(token, ".");
        a->job_token = mu_xstrdup(token + len + (token[len] != '\0'));
        token = a->token = mu_xstrndup(token, len);
    }
    status = ask_to_apply(a, true, token);
    status = status != CLI_DONE ? status : put_secrets(a, true);
    if (status == CLI_DONE && json_array_size(a->secrets) > 0) {
        /* Ask again, as if the new values were stored. */
        (void)json_object_set(a->request, "changedSecrets", a->secrets);
        status = ask_to_apply(a, true, token);
        (void)json_object_del(a->request, "changedSecrets");
    }
    a->diff = json_incref(a->reply.json);
    /* One attempt shall name the faults of both kinds. */
    int job_status =
        status == CLI_DONE || (a->has_faults && a->sources.jobs.nodes.count > 0)
            ? try_jobs(a)
            : status;
    if (status == CLI_DONE && job_status == CLI_DONE && token != NULL &&
        is_changed(a->job_diff) && !cli_is(a->job_diff, "token", a->job_token)) {
        cli_error(a->s, "Somebody has changed one of the jobs since the diff, or the "
                        "token is that of a diff with other jobs or options.");
        cli_hint(a->s, STALE_HINT);
        return CLI_CONFLICT;
    }
    return status != CLI_DONE ? status : job_status;
}

static void forget_dry_runs(struct applying *a)
{
    cli_reply_release(&a->reply);
    json_decref(mu_steal(&a->diff));
    json_decref(mu_steal(&a->job_diff));
    free(mu_steal(&a->token));
    free(mu_steal(&a->job_token));
    json_decref(mu_steal(&a->secrets));
    json_decref(mu_steal(&a->request));
}

static struct cli_dry_runs dry_runs_of(const struct applying *a)
{
    return (struct cli_dry_runs){&a->sources.stack, a->diff, a->job_diff, a->secrets,
                                 a->owed};
}

/* Add the one-off services that are due to the request. For a diff, those that run at
 * each apply are no difference. */
static int add_one_offs(struct applying *a)
{
    const struct cli_dry_runs runs = dry_runs_of(a);
    json_auto_t *all = cli_again_choose(&runs, true);
    json_auto_t *again = cli_again_choose(&runs, !a->is_diff);
    int status = CLI_DONE;
    if (json_array_size(again) > 0) {
        (void)json_object_set(a->request, "again", again);
        (void)json_object_set(a->request, "changedSecrets", a->secrets);
        status = ask_to_apply(a, true, a->token);
        (void)json_object_del(a->request, "changedSecrets");
        json_decref(a->diff);
        a->diff = json_incref(a->reply.json);
        cli_again_mark(a->diff, again);
    }
    if (json_array_size(all) > 0) {
        (void)json_object_set(a->diff, "again", all);
    }
    return status;
}

/* Each further round withholds the corrections of at least one more service. */
static int repeat_dry_runs(struct applying *a)
{
    int status;
    a->sources.restarting = a->treated;
    do {
        a->has_withheld = false;
        forget_dry_runs(a);
        status = make_dry_runs(a);
    } while (a->has_withheld);
    a->sources.restarting = NULL;
    return status;
}

static int begin_applying(struct applying *a)
{
    a->treated = json_object();
    int status = make_dry_runs(a);
    status = a->has_withheld ? repeat_dry_runs(a) : status;
    json_auto_t *restarting =
        cli_corrected_restarting(&a->sources.stack, a->diff, a->job_diff);
    if (status == CLI_DONE && restarting != NULL) {
        (void)json_object_update_missing(a->treated, restarting);
        status = repeat_dry_runs(a);
    }
    json_decref(mu_steal(&a->treated));
    size_t i;
    const json_t *warning;
    json_array_foreach (json_object_get(a->job_diff, "warnings"), i, warning) {
        cli_hint(a->s, "Warning: %s: %s", cli_text(warning, "id"),
                 cli_text(warning, "message"));
    }
    status = status != CLI_DONE ? status : add_one_offs(a);
    cli_corrected_mark(&a->sources.stack, a->diff, a->job_diff);
    return status;
}

static void end_applying(struct applying *a)
{
    forget_dry_runs(a);
    cli_sources_release(&a->sources);
    cli_turn_release(&a->turn);
    json_decref(a->owed);
}

/* ---- results ---- */

static bool has_changes(const struct applying *a)
{
    return is_changed(a->diff) || is_changed(a->job_diff) ||
           json_array_size(a->secrets) > 0;
}

/* A paused release gives way to a fix, but only the master knows whether this is one.
 * After a refusal, images do no harm and files go back. Secrets and jobs would stay. */
static bool may_try_fix(const struct applying *a, const char *deployment)
{
    size_t i;
    const json_t *app;
    bool is_paused = false;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        is_paused |=
            cli_is(app, "deployment", deployment) && cli_is(app, "release", "paused");
    }
    return is_paused && a->turn.state != CLI_TURN_ABSENT &&
           json_array_size(a->secrets) == 0 && !is_changed(a->job_diff);
}

/* Secrets and jobs are stored before the apps' change is sent. So look for the reasons
 * for which the master would refuse that change, although it has accepted the dry run. */
static int check_before_storing(struct applying *a)
{
    size_t i;
    json_t *app;
    /* The dry run has checked the token if an app changes. */
    if (a->token != NULL && json_array_size(a->secrets) > 0 &&
        !cli_is(a->diff, "token", a->token)) {
        cli_error(a->s, "Somebody has changed one of the apps since the diff.");
        cli_hint(a->s, STALE_HINT);
        return CLI_CONFLICT;
    }
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        bool changes =
            !cli_is(app, "action", "none") && !cli_is(app, "action", "unlisted");
        if (changes && json_object_get(app, "deployment") != NULL &&
            !cli_has(&a->s->args, CLI_FORCE) &&
            !may_try_fix(a, cli_text(app, "deployment")) &&
            !cli_turn_may_replace(&a->turn, a->diff, cli_text(app, "deployment"))) {
            return cli_turn_await(&a->turn, cli_text(app, "deployment"));
        }
    }
    json_t *job;
    json_array_foreach (json_object_get(a->job_diff, "jobs"), i, job) {
        if (cli_is(job, "action", "delete") && cli_integer(job, "activeRuns") > 0 &&
            !cli_has(&a->s->args, CLI_FORCE)) {
            cli_error(a->s, "Nothing is changed, because the job %s is running.",
                      cli_text(job, "id"));
            cli_hint(a->s, "Wait for its end, or add --force to stop and delete it.");
            return CLI_CONFLICT;
        }
    }
    return CLI_DONE;
}

static int send_change(struct applying *a)
{
    int status = put_secrets(a, false);
    if (status != CLI_DONE) {
        return status;
    }
    a->has_sent_secrets |= json_array_size(a->secrets) > 0;
    if (has_job_action(a, "create") || has_job_action(a, "update")) {
        status = send_jobs(a, false);
        a->has_sent_jobs |= status == CLI_DONE;
    }
    /* A later dry run does not see that these jobs have changed. */
    if (a->has_sent_jobs || a->has_sent_secrets) {
        const struct cli_dry_runs runs = dry_runs_of(a);
        json_t *owed = cli_again_choose(&runs, false);
        json_decref(a->owed);
        a->owed = owed;
    }
    const char *token = a->token != NULL ? a->token : cli_text(a->diff, "token");
    return status != CLI_DONE ? status : ask_to_apply(a, false, token);
}

static void report_partial_change(const struct applying *a)
{
    if (a->has_sent_jobs) {
        cli_hint(a->s,
                 "The jobs are stored, although the change of the apps has failed.");
    }
    for (size_t i = 0; i < json_array_size(a->owed); i++) {
        cli_hint(a->s,
                 "If the next 'muster apply' does not run the changed job: muster job "
                 "start %s",
                 json_string_value(json_array_get(a->owed, i)));
    }
    if (a->has_sent_secrets) {
        cli_hint(a->s, "The new values of the secrets are stored. The apps get them with "
                       "the next 'muster apply'.");
    }
}

static void print_changes(const struct applying *a, bool is_brief)
{
    for (size_t i = 0; i < json_array_size(a->secrets); i++) {
        cli_say(a->s, "set the secret %s (restarts the apps that use it)",
                json_string_value(json_array_get(a->secrets, i)));
    }
    cli_diff_print_jobs(a->s, a->job_diff, a->diff, is_brief);
    cli_diff_print(a->s, a->diff, is_brief);
    cli_corrected_print(a->s, a->diff, a->job_diff);
}

static void print_unlisted(const struct applying *a)
{
    cli_diff_print_unlisted(a->s, a->diff);
    cli_diff_print_unlisted(a->s, a->job_diff);
}

/* Return the deployments that bring the apps to the state of the files: id -> version.
 * That of this command comes last. */
static json_t *deployments_of(const json_t *answer)
{
    size_t i;
    json_t *app, *all = json_object();
    const char *own = cli_text(answer, "deploymentId");
    json_array_foreach (json_object_get(answer, "apps"), i, app) {
        const char *id = cli_text(app, "deployment");
        if (id[0] != '\0' && strcmp(id, own) != 0 && !cli_is(app, "action", "unlisted")) {
            (void)json_object_set_new(all, id, json_string(cli_text(app, "version")));
        }
    }
    if (own[0] != '\0') {
        (void)json_object_set_new(all, own, json_string(cli_text(answer, "version")));
    }
    return all;
}

/* Standard output gets the result of the last deployment only, so it is one JSON value.
 * If an app has failed before, that result is not the result of the command. */
static int follow_all(struct cli_session *s, json_t *deployments, bool has_failed)
{
    const struct cli_screen out = s->out;
    const bool wants_json = s->wants_json;
    size_t left = json_object_size(deployments) + (has_failed && wants_json);
    int status = CLI_DONE;
    const char *id, *last = NULL;
    json_t *version;
    json_object_foreach (deployments, id, version) {
        struct cli_reply reply = {
            .status = 200,
            .json = json_pack("{s:s, s:O}", "deploymentId", id, "version", version)};
        bool is_last = --left == 0;
        last = id;
        s->out = is_last ? out : s->err;
        s->wants_json = is_last && wants_json;
        status = cli_follow_change(s, &reply, CLI_OTHER_GOAL, NULL);
        if (status != CLI_DONE) {
            break;
        }
    }
    if (left > 0) {
        s->out = out;
        s->wants_json = wants_json;
    }
    if (left > 0 && wants_json) {
        cli_print_json(
            s,
            json_pack("{s:s, s:s}", "deploymentId", last, "result",
                      status == CLI_FAILED || status == CLI_DONE ? "failed" : "running"));
    }
    return status;
}

/* An app keeps a version that has failed if it has no older one, or if somebody has
 * stopped its deployment. A second run of the same pipeline must not succeed then. */
static bool report_failed_apps(const struct applying *a, const json_t *answer)
{
    struct cli_session *s = a->s;
    size_t i;
    json_t *app;
    bool has_failed = false;
    json_array_foreach (json_object_get(answer, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        bool is_paused = cli_is(app, "release", "paused");
        /* `muster apply` follows a paused deployment, and reports it then. */
        if (!cli_is(app, "action", "none") || json_object_get(app, "release") == NULL ||
            (is_paused && !a->is_diff)) {
            continue;
        }
        (a->is_diff ? cli_say : cli_error)(
            s, "%s has this definition already, but %s.", id,
            is_paused ? "its release has failed and is paused"
            : cli_is(app, "release", "failed")
                ? "its release has failed"
                : "its deployment was stopped, and not all instances run");
        if (is_paused) {
            cli_hint(s, "Correct the definition, or go back: muster deployment cancel %s",
                     cli_text(app, "deployment"));
        } else {
            cli_hint(s, "Correct the definition, or try it again: muster app restart %s",
                     id + (id[0] == '/'));
        }
        has_failed = true;
    }
    return has_failed;
}

/* A deployment that only deletes makes no version, so the master forgets how it has
 * ended. If it was undone, all its apps are back. */
static int check_pruned(struct cli_session *s, const json_t *answer)
{
    struct cli_reply r;
    const char *id =
        cli_text(cli_find(json_object_get(answer, "apps"), "action", "delete"), "id");
    if (id[0] == '\0' || cli_has(&s->args, CLI_DETACH)) {
        return CLI_DONE;
    }
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/muster/versions%s", encoded);
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (cli_reply_is_good(&r)) {
        cli_error(
            s, "%s is back: somebody has cancelled the deployment, or created it again.",
            id);
        status = CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}

static bool is_only_scaled(const json_t *app)
{
    const json_t *changes = json_object_get(app, "changes");
    return cli_is(app, "action", "update") && json_array_size(changes) == 1 &&
           cli_find(changes, "member", "instances") != NULL;
}

/* A deployment locks only the apps that it changes, and a new leader may not know how it
 * has ended. So compare the cluster with the files once more. */
static int check_not_replaced(struct applying *a, const json_t *answer)
{
    size_t i;
    const json_t *app;
    if (cli_has(&a->s->args, CLI_DETACH)) {
        return CLI_DONE;
    }
    int status = ask_to_apply(a, true, NULL);
    if (status != CLI_DONE) {
        cli_hint(a->s, "The deployment is over, but its result could not be confirmed.");
        return status;
    }
    json_array_foreach (json_object_get(a->reply.json, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        bool differs = cli_is(app, "action", "create") ||
                       (cli_is(app, "action", "update") && !is_only_scaled(app));
        if (differs &&
            strcmp(
                cli_text(cli_find(json_object_get(answer, "apps"), "id", id), "version"),
                cli_text(app, "version")) != 0) {
            cli_error(a->s,
                      "%s does not have the definition of these files, because somebody "
                      "has changed or deleted it meanwhile.",
                      id);
            status = CLI_FAILED;
        }
    }
    return status;
}

static int prune_jobs(struct applying *a)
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

/* The jobs go when the deployments have succeeded. */
static int follow_and_prune(struct applying *a,
                            const json_t *answer,
                            json_t *deployments,
                            bool has_failed)
{
    struct cli_session *s = a->s;
    bool prunes = has_job_action(a, "delete");
    /* Later steps can fail, so the JSON result of the deployment waits in a file. */
    const int out = s->out.fd;
    int held = s->wants_json ? os_scratch_file("result") : -1;
    s->out.fd = held >= 0 ? held : out;
    int status = follow_all(s, deployments, has_failed);
    s->out.fd = out;
    bool is_deployed = status == CLI_DONE;
    status = status != CLI_DONE ? status : check_pruned(s, answer);
    status = status != CLI_DONE ? status : check_not_replaced(a, answer);
    if (prunes && (status != CLI_DONE || cli_has(&s->args, CLI_DETACH))) {
        cli_hint(s, "No job is deleted yet, because a rollback may need it. Repeat "
                    "the command when the deployment has succeeded.");
    } else if (prunes) {
        status = prune_jobs(a);
    }
    if (held >= 0) {
        json_t *result = lseek(held, 0, SEEK_SET) == 0
                             ? json_loadfd(held, JSON_ALLOW_NUL, NULL)
                             : NULL;
        (void)close(held); /* it was only in memory */
        if (is_deployed && status != CLI_DONE) {
            (void)json_object_set_new(result, "result", json_string("failed"));
        }
        cli_print_json(s, result);
    }
    return status;
}

/* "Nothing to change" is about the definitions, and must not pass for "all is well". Warn
 * of the file's apps that lack instances because a host is away, and return their ids. */
static json_t *warn_of_lost_hosts(struct cli_session *s, const json_t *answer)
{
    json_t *ids = NULL, *row;
    struct cli_reply r;
    size_t i;
    (void)cli_ask(s, "GET", "/muster/apps", NULL, &r); /* it only adds a warning */
    json_array_foreach (json_object_get(r.json, "apps"), i, row) {
        const char *id = cli_text(row, "id");
        int running = (int)cli_integer(row, "running");
        int wanted = (int)cli_integer(row, "instances");
        bool is_away =
            cli_integer(row, "unknown") > 0 || json_object_get(row, "outage") != NULL;
        if (is_away && running < wanted &&
            cli_find(json_object_get(answer, "apps"), "id", id) != NULL) {
            cli_hint(s,
                     "Warning: %d of %d instances of %s are known to run, because a host "
                     "is away. 'muster app why %s' says more.",
                     running, wanted, id, id + 1);
            ids = ids != NULL ? ids : json_array();
            (void)json_array_append_new(ids, json_string(id));
        }
    }
    cli_reply_release(&r);
    return ids;
}

static bool only_prepares_run(const struct applying *a)
{
    return !has_changes(a) && a->sources.stack.one_off != NULL;
}

static int finish_applying(struct applying *a)
{
    struct cli_session *s = a->s;
    json_auto_t *answer = json_incref(has_changes(a) ? a->reply.json : a->diff);
    json_auto_t *deployments = deployments_of(answer);
    bool has_failed = report_failed_apps(a, answer), prunes = has_job_action(a, "delete");
    int status = prunes && json_object_size(deployments) == 0 ? prune_jobs(a) : CLI_DONE;
    if (status != CLI_DONE) {
        return status;
    }
    if (a->has_sent_files && !has_changes(a) && !only_prepares_run(a)) {
        cli_hint(s, "Warning: Files have changed, but no definition has, so no service "
                    "restarts. If one has read the old files: muster app restart APP");
    }
    json_auto_t *doubted = warn_of_lost_hosts(s, answer);
    if (json_object_size(deployments) > 0) {
        if (!has_changes(a) && !s->wants_json) {
            cli_say(s, "These definitions are being deployed already.");
        }
        status = follow_and_prune(a, answer, deployments, has_failed);
    } else if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O*, s:s}", "unknown", doubted, "result",
                                    has_failed       ? "failed"
                                    : has_changes(a) ? "done"
                                                     : "unchanged"));
    } else if (!has_failed && !only_prepares_run(a)) {
        cli_say(s, has_changes(a) ? "The change is done." : "Nothing to change.");
    }
    return status == CLI_DONE && has_failed ? CLI_FAILED : status;
}

static const json_t *folders_of(const struct applying *a)
{
    return a->sources.stack.folders;
}

/* Scripts run `diff` to learn whether the cluster matches the files. A default that an
 * upgrade has brought is shown, but it is no such difference. */
static bool differs_from_files(const struct applying *a)
{
    bool differs = is_changed(a->job_diff) || json_array_size(a->secrets) > 0 ||
                   json_array_size(json_object_get(a->diff, "groups")) > 0;
    bool has_defaults = false;
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        if (json_is_true(json_object_get(app, "onlyDefaults")) &&
            !json_is_true(json_object_get(app, "runsJobs"))) {
            has_defaults = true;
        } else if (!cli_is(app, "action", "none") && !cli_is(app, "action", "unlisted")) {
            differs = true;
        }
    }
    return has_defaults ? differs : has_changes(a);
}

int cli_diff(struct cli_session *s)
{
    struct applying a = {.s = s, .is_diff = true};
    int status = begin_applying(&a);
    bool files_differ = false;
    int files_status =
        status == CLI_DONE ? cli_folders_check(s, folders_of(&a), &files_differ) : status;
    json_t *jobs = json_object_get(a.job_diff, "jobs");
    if (status == CLI_DONE && json_array_size(jobs) > 0) {
        (void)json_object_set_new(a.diff, "token",
                                  json_sprintf("%s.%s", cli_text(a.diff, "token"),
                                               cli_text(a.job_diff, "token")));
        (void)json_object_set(a.diff, "jobs", jobs);
    }
    if (status == CLI_DONE && s->wants_json) {
        (void)json_object_del(a.diff, "knowsJobs");
        (void)json_object_set(a.diff, "secrets", a.secrets);
        (void)json_object_set_new(a.diff, "changed",
                                  json_boolean(differs_from_files(&a) || files_differ));
        cli_print_json(s, json_incref(a.diff));
    } else if (status == CLI_DONE) {
        print_changes(&a, false);
        bool has_failed = report_failed_apps(&a, a.diff);
        if (has_changes(&a) && s->wishes == NULL) {
            cli_say(
                s, "To apply this only if nobody changes these %s first, add --expect=%s",
                json_array_size(jobs) > 0 ? "definitions" : "apps",
                cli_text(a.diff, "token"));
        } else if (!has_changes(&a) && !has_failed && !files_differ &&
                   files_status == CLI_DONE) {
            cli_say(s, "Nothing to change.");
        }
        print_unlisted(&a);
        (void)cli_losses_check(s, &a.sources.stack, a.diff); /* a diff only warns */
        (void)cli_counted_ports_check(s, a.sources.stack.group);
        (void)cli_gateways_check(s, a.sources.stack.group);
    }
    status = status != CLI_DONE ? status : files_status;
    status = status == CLI_DONE && (differs_from_files(&a) || files_differ)
                 ? CLI_DIFFERENT
                 : status;
    end_applying(&a);
    return status;
}

/* Such a deployment would wait forever, and may be in the way of `muster secret set`. */
static int check_secrets_exist(const struct applying *a)
{
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        const char *name = cli_diff_missing_secret(app);
        if (name != NULL) {
            cli_error(a->s, "Nothing is changed, because %s needs the secret %s.",
                      cli_text(app, "id"), name);
            cli_hint(a->s,
                     "Store it first, or add --force to wait for an agent that has it.");
            return CLI_FAILED;
        }
    }
    return CLI_DONE;
}

/* ---- the holders of a Compose project's volumes ---- */

/* Return the holder as it is before the release: it drops no volume yet. */
static json_t *early_holder(const struct cli_stack *stack, const json_t *final)
{
    const char *id = cli_text(final, "id");
    const json_t *stored = cli_find(stack->cluster.apps, "id", id);
    json_t *volume, *holder = json_deep_copy(final);
    json_t *volumes = json_object_get(json_object_get(holder, "container"), "volumes");
    json_t *host = json_object_get(stack->holder_hosts, id);
    size_t i;
    json_array_foreach (json_object_get(json_object_get(stored, "container"), "volumes"),
                        i, volume) {
        if (cli_find(volumes, "containerPath", cli_text(volume, "containerPath")) ==
            NULL) {
            (void)json_array_append(volumes, volume);
        }
    }
    if (host != NULL) {
        json_t *rules = json_pack("[[ssO]]", "hostname", "CLUSTER", host);
        (void)json_array_extend(rules,
                                json_object_get(holder, "constraints")); /* optional */
        (void)json_object_set_new(holder, "constraints", rules);
    }
    return holder;
}

/* The holders have new versions, so the release needs a new token. */
static int renew_dry_run(struct applying *a, const json_t *holders)
{
    size_t i;
    const json_t *app;
    int status = ask_to_apply(a, true, NULL);
    json_array_foreach (json_object_get(a->reply.json, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        const json_t *before = cli_find(json_object_get(a->diff, "apps"), "id", id);
        if (status == CLI_DONE && cli_find(holders, "id", id) == NULL &&
            strcmp(cli_text(before, "version"), cli_text(app, "version")) != 0) {
            if (may_start_over(a)) {
                return CLI_START_OVER;
            }
            cli_error(a->s, "Somebody has changed %s in the meantime.", id);
            cli_hint(a->s, STALE_HINT);
            status = CLI_CONFLICT;
        }
    }
    if (status == CLI_DONE) {
        (void)json_object_set(a->diff, "token", json_object_get(a->reply.json, "token"));
        free(mu_steal(&a->token));
    }
    return status;
}

/* A holder needs its home before the release if it gets files, or if it must go to the
 * host of a service. The others are a part of the release. */
static int make_holders(struct applying *a)
{
    struct cli_session *s = a->s;
    const json_t *app;
    const struct cli_stack *stack = &a->sources.stack;
    json_auto_t *holders = json_array();
    size_t i;
    json_array_foreach (json_object_get(a->sources.stack.group, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        const json_t *change = cli_find(json_object_get(a->diff, "apps"), "id", id);
        if (json_is_true(json_object_get(app, "holdsOnly")) &&
            (!cli_is(change, "action", "none") ||
             json_object_get(change, "deployment") != NULL) &&
            (cli_find(stack->folders, "app", id) != NULL ||
             json_object_get(stack->holder_hosts, id) != NULL)) {
            (void)json_array_append_new(holders, early_holder(stack, app));
        }
    }
    if (json_array_size(holders) == 0) {
        return CLI_DONE;
    }
    json_auto_t *request = json_pack("{s:O}", "definitions", holders);
    int status = post_change(
        a, cli_has(&s->args, CLI_FORCE) ? "/muster/apply?force=true" : "/muster/apply",
        request, false);
    if (status == CLI_DONE && a->reply.status == 409) {
        return explain_refusal(a);
    }
    if (status != CLI_DONE || !cli_reply_is_good(&a->reply)) {
        return status != CLI_DONE ? status
                                  : cli_follow_change(s, &a->reply, CLI_OTHER_GOAL, NULL);
    }
    /* The next steps need the homes, also with --detach. Standard output is for the
     * result of the release. */
    const struct cli_session before = *s;
    json_auto_t *deployments = deployments_of(a->reply.json);
    s->out = s->err;
    s->wants_json = false;
    s->args.values = (__typeof__(s->args.values)){0};
    for (i = 0; i < before.args.values.count; i++) {
        if (before.args.values.v[i].option != CLI_DETACH) {
            MU_VEC_PUSH(&s->args.values, before.args.values.v[i]);
        }
    }
    status = follow_all(s, deployments, false);
    s->out = before.out;
    s->wants_json = before.wants_json;
    MU_VEC_RELEASE(&s->args.values);
    s->args = before.args;
    if (status != CLI_DONE) {
        cli_hint(s, "No service is changed, because the volumes are not ready. It is "
                    "safe to repeat the command.");
    }
    return status != CLI_DONE ? status : renew_dry_run(a, holders);
}

/* Also without a change, because the masters may have lost an image. */
static int push_images(struct applying *a)
{
    /* A release that the masters will refuse must not bring files or holders either. */
    bool sends = json_array_size(a->secrets) > 0 || is_changed(a->job_diff) ||
                 json_array_size(a->sources.images.unsent) > 0 ||
                 json_array_size(folders_of(a)) > 0 ||
                 json_object_size(a->sources.stack.holder_hosts) > 0;
    int status = sends ? check_before_storing(a) : CLI_DONE;
    return status != CLI_DONE ? status : cli_images_push(a->s, &a->sources.images);
}

/* Show the plan, and look for reasons against it. */
static int review_change(struct applying *a)
{
    struct cli_session *s = a->s;
    if (!s->wants_json) {
        print_changes(a, true);
    }
    print_unlisted(a);
    int status = cli_gateways_check(s, a->sources.stack.group);
    if (status == CLI_DONE && has_changes(a)) {
        status = cli_has(&s->args, CLI_FORCE) ? CLI_DONE : check_secrets_exist(a);
        status = status != CLI_DONE ? status
                                    : cli_counted_ports_check(s, a->sources.stack.group);
        status =
            status != CLI_DONE ? status : cli_losses_check(s, &a->sources.stack, a->diff);
    }
    return status;
}

/* Returns an exit status, or CLI_START_OVER. */
static int attempt_change(struct applying *a)
{
    struct cli_session *s = a->s;
    bool files_differ = false;
    int status = begin_applying(a);
    status = status != CLI_DONE ? status : cli_turn_look(&a->turn, a->diff, a->job_diff);
    status = status != CLI_DONE || !has_changes(a) ? status : cli_turn_confirm(&a->turn);
    status = status != CLI_DONE ? status : review_change(a);
    status =
        status != CLI_DONE ? status : cli_folders_check(s, folders_of(a), &files_differ);
    status = status != CLI_DONE ? status : push_images(a);
    if (status != CLI_DONE || (a->turn.state == CLI_TURN_DENIED && !files_differ)) {
        return status;
    }
    /* Also without a change: these files may take back a commit that is still building.
     */
    status = cli_turn_take(&a->turn);
    status = status != CLI_DONE ? status : cli_turn_confirm(&a->turn);
    status = status != CLI_DONE || !has_changes(a) ? status : make_holders(a);
    if (status == CLI_DONE) {
        a->has_sent_files |= files_differ;
        status = cli_folders_bring(s, folders_of(a),
                                   (struct cli_permit){cli_turn_confirm, &a->turn});
    }
    if (status == CLI_DONE && !only_prepares_run(a)) {
        cli_project_announce(s, a->diff, a->job_diff, a->sources.stack.secrets,
                             has_changes(a));
    }
    return status != CLI_DONE || !has_changes(a) ? status : send_change(a);
}

int cli_apply_and_tell(struct cli_session *s, struct cli_applied *out)
{
    struct applying a = {.s = s};
    int status;
    cli_turn_init(&a.turn, s);
    while ((status = attempt_change(&a)) == CLI_START_OVER) {
        forget_dry_runs(&a);
    }
    *out = (struct cli_applied){
        .one_off = json_incref(a.sources.stack.one_off),
        .awaited_jobs = json_incref(a.sources.stack.awaited_jobs),
        .can_attach = cmp_host_before(&a.sources.stack.cluster, CMP_MASTERS_AND_AGENTS,
                                      "0.4.0") == NULL,
        .diff = json_incref(a.diff),
        .job_diff = json_incref(a.job_diff),
        .deployment = json_incref(json_object_get(a.reply.json, "deploymentId"))};
    cli_turn_end(&a.turn);
    if (status != CLI_DONE) {
        report_partial_change(&a);
    }
    /* The leader learns of a project's secrets from its apps, and a part may have none.
     */
    if (status == CLI_DONE && a.has_sent_secrets &&
        json_array_size(json_object_get(a.sources.stack.group, "apps")) == 0) {
        cli_project_announce(s, NULL, NULL, a.sources.stack.secrets, false);
    }
    status = status != CLI_DONE ? status : finish_applying(&a);
    if (status == CLI_DONE && !cli_has(&s->args, CLI_DETACH)) {
        const struct cli_dry_runs runs = dry_runs_of(&a);
        cli_again_report(s, &runs);
    }
    if (status == CLI_DONE) {
        cli_backups_check_targets(s, json_object_get(a.diff, "apps"));
    } else if (a.has_sent_files && status != CLI_UNREACHABLE) {
        cli_replaced_report(s, folders_of(&a));
    }
    status = status != CLI_DONE ? status : cli_gateways_confirm(s, a.sources.stack.group);
    if (status == CLI_DONE && (a.sources.stack.group == NULL || s->skips_watch)) {
        cli_gateways_await(s, a.diff);
    }
    if (status == CLI_DONE) {
        cli_certificates_report(s, json_object_get(a.diff, "apps"));
    }
    end_applying(&a);
    return status;
}

void cli_applied_release(struct cli_applied *applied)
{
    json_decref(applied->one_off);
    json_decref(applied->awaited_jobs);
    json_decref(applied->diff);
    json_decref(applied->job_diff);
    json_decref(applied->deployment);
}

int cli_apply(struct cli_session *s)
{
    struct cli_applied applied;
    int status = cli_apply_and_tell(s, &applied);
    cli_applied_release(&applied);
    return status;
}

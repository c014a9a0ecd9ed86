/* See outcome.h. */
#include "cli/apply/outcome.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/apply/again.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/advice.h"
#include "cli/output/service_name.h"
#include "cli/projects/numbers.h"
#include "cli/session.h"
#include "cli/volumes/snapshots.h"
#include "os/beyond_posix.h"

json_t *cli_outcome_deployments(const json_t *answer)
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

int cli_outcome_follow(struct cli_session *s, json_t *deployments, bool has_failed)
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

bool cli_outcome_report_failed(const struct cli_applying *a, const json_t *answer)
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
            s, "%s has this definition already, but %s.", cli_service_name(s, id),
            is_paused ? "its release has failed and is paused"
            : cli_is(app, "release", "failed")
                ? "its release has failed"
                : "its deployment was stopped, and not all instances run");
        if (is_paused) {
            mu_auto_free char *undo =
                cli_release_undo_command(s, cli_text(app, "deployment"));
            cli_hint(s, "Correct the definition, or roll back: %s", undo);
        } else {
            mu_auto_free char *restart = cli_advice_for_app(s, "restart", id);
            cli_hint(s, "Correct the definition, or try it again: %s", restart);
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
        cli_error(s,
                  "%s exists again: the deployment was cancelled, or it was recreated.",
                  cli_service_name(s, id));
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
static int check_not_replaced(struct cli_applying *a, const json_t *answer)
{
    size_t i;
    const json_t *app;
    if (cli_has(&a->s->args, CLI_DETACH)) {
        return CLI_DONE;
    }
    int status = cli_applying_ask_apps(a, true, NULL);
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
                      cli_service_name(a->s, id));
            status = CLI_FAILED;
        }
    }
    return status;
}

static int follow_and_conclude(struct cli_applying *a,
                               const json_t *answer,
                               json_t *deployments,
                               bool has_failed)
{
    struct cli_session *s = a->s;
    /* Later steps can fail, so the JSON result of the deployment waits in a file. */
    const int out = s->out.fd;
    int held = s->wants_json ? os_scratch_file("result") : -1;
    s->out.fd = held >= 0 ? held : out;
    int status = cli_outcome_follow(s, deployments, has_failed);
    s->out.fd = out;
    bool is_deployed = status == CLI_DONE;
    if (status == CLI_DONE) {
        status = check_pruned(s, answer);
    }
    if (status == CLI_DONE) {
        status = check_not_replaced(a, answer);
    }
    status = a->method->conclude(a, status, true);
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
    mu_auto_free char *path = cli_route_listing_apps(json_object_get(answer, "apps"));
    (void)cli_ask(s, "GET", path, NULL, &r); /* it only adds a warning */
    json_array_foreach (json_object_get(r.json, "apps"), i, row) {
        const char *id = cli_text(row, "id");
        int running = (int)cli_integer(row, "running");
        int wanted = (int)cli_integer(row, "instances");
        bool is_away =
            cli_integer(row, "unknown") > 0 || json_object_get(row, "outage") != NULL;
        if (is_away && running < wanted &&
            cli_find(json_object_get(answer, "apps"), "id", id) != NULL) {
            mu_auto_free char *why = cli_advice_for_app(s, "why", id);
            cli_hint(s,
                     "Warning: %d of %d instances of %s are known to run, because a host "
                     "is unreachable. '%s' says more.",
                     running, wanted, cli_service_name(s, id), why);
            ids = ids != NULL ? ids : json_array();
            (void)json_array_append_new(ids, json_string(id));
        }
    }
    cli_reply_release(&r);
    return ids;
}

int cli_outcome_await(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    json_auto_t *answer = json_incref(cli_applying_changes(a) ? a->result : a->diff);
    json_auto_t *deployments = cli_outcome_deployments(answer);
    bool has_failed = cli_outcome_report_failed(a, answer);
    /* Without its files the deployment fails too, so the command still follows it. */
    int placed = cli_snapshots_confirm(s, json_object_get(a->sources.stack.group, "apps"),
                                       a->snapshots);
    if (placed == CLI_INTERRUPTED || placed == CLI_UNREACHABLE) {
        cli_hint(s, "Stopped waiting. The leader continues the release.");
        return placed;
    }
    has_failed |= placed != CLI_DONE;
    int status = json_object_size(deployments) == 0
                     ? a->method->conclude(a, CLI_DONE, false)
                     : CLI_DONE;
    if (status != CLI_DONE) {
        return status;
    }
    json_auto_t *doubted = warn_of_lost_hosts(s, answer);
    if (json_object_size(deployments) > 0) {
        if (!cli_applying_changes(a) && !s->wants_json) {
            cli_say(s, "These definitions are being deployed already.");
        }
        status = follow_and_conclude(a, answer, deployments, has_failed);
    } else if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O*, s:s}", "unknown", doubted, "result",
                                    has_failed                ? "failed"
                                    : cli_applying_changes(a) ? "done"
                                                              : "unchanged"));
    } else if (!has_failed && !cli_applying_only_prepares_run(a)) {
        cli_say_done(s, cli_applying_changes(a) || a->has_sent_files);
    }
    return status == CLI_DONE && has_failed ? CLI_FAILED : status;
}

/* See applying.h. */
#include "cli/apply/applying.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/apply/corrected.h"
#include "cli/apply/faults.h"
#include "cli/command.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/client.h"
#include "cli/connection/stop_timeout.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/output/status_line.h"
#include "cli/session.h"

#define APPLY_PATH_MAX ((size_t)64 * 1024)

enum { STALE_TRIES = 10 };

/* A callback of cli_wait(). The request may be repeated: if the first one has arrived,
 * the second finds nothing to change, and names the deployment that runs. */
static int send_definitions(void *arg)
{
    struct cli_applying *a = arg;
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
    if (rc == -ECANCELED) {
        return CLI_INTERRUPTED;
    }
    if (rc < 0 || (a->reply.status >= 502 && a->reply.status <= 504)) {
        return CLI_LOOK_NO_ANSWER;
    }
    /* Another release is writing, which takes only a few commits. */
    if (json_is_true(json_object_get(a->reply.json, "busy"))) {
        cli_status_line_show(a->line, cli_text(a->reply.json, "message"));
        return CLI_LOOK_AGAIN;
    }
    return CLI_DONE;
}

bool cli_lacks_route(const struct cli_reply *r)
{
    return cli_reply_has_no_route(r) || r->status == 405;
}

bool cli_applying_may_start_over(struct cli_applying *a)
{
    return a->turn.state == CLI_TURN_HELD && !cli_has(&a->s->args, CLI_EXPECT) &&
           a->stale_count++ < STALE_TRIES;
}

int cli_applying_explain(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    const json_t *details = json_object_get(a->reply.json, "details");
    if (cli_lacks_route(&a->reply)) {
        cli_error(s, "%s does not know 'muster %s'.", cli_client_shown_url(s->client),
                  s->command->name);
        cli_hint(s, "All masters need 'marathon' in --api.");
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
    if (is_stale && cli_applying_may_start_over(a)) {
        return CLI_START_OVER;
    }
    bool is_too_large = a->reply.status == 413;
    int status = cli_follow_change(s, &a->reply, CLI_OTHER_GOAL, NULL);
    if (is_stale) {
        cli_hint(s, CLI_STALE_HINT);
    } else if (is_too_large) {
        cli_hint(s, "The definitions and their files are too large for one change. Apply "
                    "them in parts.");
    }
    return status;
}

int cli_applying_post(struct cli_applying *a,
                      const char *path,
                      const json_t *request,
                      bool is_dry)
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
    a->line = &line;
    cli_status_line_begin(&line, s, "The change");
    status = cli_wait(&line, send_definitions, a);
    cli_status_line_clear(&line);
    cli_status_line_release(&line);
    a->path = a->body = NULL;
    a->line = NULL;
    for (const char *text; (text = cli_client_next_warning(s->client)) != NULL;) {
        cli_hint(s, "%s", text);
    }
    if (status != CLI_DONE && a->has_contact) {
        cli_error(s, "No leader has responded in time. %s",
                  cli_text(a->reply.json, "message"));
        cli_hint(
            s, "%s",
            is_dry ? "Nothing is changed."
                   : "The change may have been made. It is safe to repeat the command.");
    }
    return status;
}

char *cli_applying_target(const struct cli_applying *a,
                          const char *route,
                          bool is_dry,
                          const char *token)
{
    struct cli_session *s = a->s;
    MU_AUTO_BUF(path, APPLY_PATH_MAX);
    (void)mu_buf_printf(&path, "%s?dryRun=%s%s%s", route, is_dry ? "true" : "false",
                        a->is_diff ? "&allWarnings=true" : "",
                        cli_has(&s->args, CLI_PRUNE) ? "&prune=true" : "");
    mu_auto_free char *allowed = cli_guards_query(&s->args);
    (void)mu_buf_puts(&path, allowed);
    uint64_t seconds;
    if (!is_dry && cli_stop_timeout(s, &seconds)) {
        (void)mu_buf_printf(&path, "&stopTimeout=%" PRIu64, seconds);
    }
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
    return mu_buf_take(&path);
}

int cli_applying_ask_apps(struct cli_applying *a, bool is_dry, const char *token)
{
    mu_auto_free char *path = cli_applying_target(a, "/muster/apply", is_dry, token);
    int status = cli_applying_post(a, path, a->request, is_dry);
    if (status != CLI_DONE || cli_reply_is_good(&a->reply)) {
        return status;
    }
    return cli_applying_explain(a);
}

bool cli_plan_changes(const json_t *diff)
{
    return json_is_true(json_object_get(diff, "changed"));
}

bool cli_applying_changes(const struct cli_applying *a)
{
    return cli_plan_changes(a->diff) || cli_plan_changes(a->job_diff) ||
           json_array_size(a->secrets) > 0;
}

bool cli_applying_has_job_action(const struct cli_applying *a, const char *action)
{
    return cli_find(json_object_get(a->job_diff, "jobs"), "action", action) != NULL;
}

bool cli_applying_only_prepares_run(const struct cli_applying *a)
{
    return !cli_applying_changes(a) && a->sources.stack.one_off != NULL;
}

struct cli_dry_runs cli_applying_dry_runs(const struct cli_applying *a)
{
    return (struct cli_dry_runs){&a->sources.stack, a->diff, a->job_diff, a->secrets,
                                 a->steps.owed};
}

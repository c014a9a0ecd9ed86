/* See review.h. */
#include "cli/apply/review.h"

#include "apps/project_secrets.h"
#include "cli/apply/corrected.h"
#include "cli/apply/counted_ports.h"
#include "cli/apply/cron_changes.h"
#include "cli/apply/diff_text.h"
#include "cli/apply/foreign_paths.h"
#include "cli/apply/gateways.h"
#include "cli/apply/losses.h"
#include "cli/apply/origin.h"
#include "cli/apply/pauses.h"
#include "cli/apply/service_diff.h"
#include "cli/apply/stepwise/sequence.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

void cli_review_print(const struct cli_applying *a, bool is_brief)
{
    for (size_t i = 0; !a->s->is_brief && i < json_array_size(a->secrets); i++) {
        const struct plug_project_secret secret =
            plug_project_secret_parse(json_string_value(json_array_get(a->secrets, i)));
        cli_say(a->s, "set the %s %s (restarts the %s that use it)",
                plug_secret_noun(secret), secret.key,
                cli_uses_compose_terms(a->s) ? "services" : "apps");
    }
    if (cli_uses_compose_terms(a->s)) {
        cli_service_diff_print(a, is_brief);
    } else {
        cli_diff_print_jobs(a->s, a->job_diff, a->diff, is_brief);
        cli_diff_print(a->s, a->diff, is_brief);
    }
    cli_pauses_print(a->s, &a->sources.stack, a->diff);
    cli_corrected_print(a->s, a->diff, a->job_diff);
}

void cli_review_print_unlisted(const struct cli_applying *a)
{
    cli_diff_print_unlisted(a->s, a->diff);
    cli_diff_print_unlisted(a->s, a->job_diff);
}

/* Such a deployment would wait forever, and may be in the way of `muster secret set`. */
static int check_secrets_exist(const struct cli_applying *a)
{
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        const char *name = cli_diff_missing_secret(app);
        if (name != NULL) {
            cli_error(a->s, "Nothing is changed, because %s needs the secret %s.",
                      cli_service_name(a->s, cli_text(app, "id")), name);
            cli_hint(a->s, "Store it first, or add --allow-missing-secrets to wait for "
                           "an agent that has it.");
            return CLI_FAILED;
        }
    }
    return CLI_DONE;
}

/* --force does not skip this guard, because scripts pass it for other reasons. */
int cli_review_kept_defaults(const struct cli_applying *a)
{
    const char *text;
    const json_t *is_default;
    bool has_default = false;
    json_t *ending = a->sources.stack.ending_defaults;
    json_object_foreach (ending, text, is_default) {
        has_default |= json_is_true(is_default);
        cli_hint(a->s, "Warning: %s", text);
    }
    if (json_object_size(ending) == 0 || a->is_diff ||
        cli_has(&a->s->args, CLI_DROP_DEFAULTS)) {
        return CLI_DONE;
    }
    if (!has_default) {
        cli_error(a->s, "Nothing is changed, because a published port would close.");
        return CLI_FAILED;
    }
    cli_error(a->s,
              "Nothing is changed, because the current defaults could harm a service.");
    cli_hint(a->s, "Write the lines above, or accept the changes with 'up' or 'apply' "
                   "and --drop-kept-defaults.");
    return CLI_FAILED;
}

int cli_review_plan(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    if (!s->wants_json) {
        cli_review_print(a, true);
    }
    cli_review_print_unlisted(a);
    int status = cli_origins_check(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_review_kept_defaults(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_origins_confirm_additions(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_cron_changes_check(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_gateways_check(s, a->sources.stack.group, a->diff);
    if (status != CLI_DONE || !cli_applying_changes(a)) {
        return status;
    }
    if (!cli_skips_guard(&s->args, GUARD_SECRETS) && check_secrets_exist(a) != CLI_DONE) {
        return CLI_FAILED;
    }
    cli_counted_ports_warn(s, a->sources.stack.group);
    cli_foreign_paths_warn(a);
    return cli_losses_check(s, &a->sources.stack, a->diff, a->job_diff);
}

/* A paused release gives way to a fix, but only the master knows whether this is one.
 * After a refusal, images do no harm and files go back. But the secrets and jobs
 * of the stepwise method would stay. */
static bool may_try_fix(const struct cli_applying *a, const char *deployment)
{
    size_t i;
    const json_t *app;
    bool is_paused = false;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        is_paused |=
            cli_is(app, "deployment", deployment) && cli_is(app, "release", "paused");
    }
    bool leaves_parts = a->method == &cli_stepwise && (json_array_size(a->secrets) > 0 ||
                                                       cli_plan_changes(a->job_diff));
    return is_paused && a->turn.state != CLI_TURN_ABSENT && !leaves_parts;
}

/* The leader deletes a job when its run has ended. The stepwise method has no release
 * that could wait for that, and an older leader refuses the change. */
static int check_running_jobs(const struct cli_applying *a)
{
    size_t i;
    json_t *job;
    json_array_foreach (json_object_get(a->job_diff, "jobs"), i, job) {
        if (cli_is(job, "action", "delete") && cli_integer(job, "activeRuns") > 0 &&
            !cli_skips_guard(&a->s->args, GUARD_JOB_RUNS) &&
            (a->method == &cli_stepwise || cli_client_is_leader_older(a->s->client))) {
            cli_error(a->s, "Nothing is changed, because the job %s is running.",
                      cli_service_name(a->s, cli_text(job, "id")));
            cli_hint(
                a->s,
                "Wait for it to finish, or add --stop-job-runs to stop and delete it.");
            return CLI_CONFLICT;
        }
    }
    return CLI_DONE;
}

int cli_review_obstacles(struct cli_applying *a)
{
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        bool changes =
            !cli_is(app, "action", "none") && !cli_is(app, "action", "unlisted");
        if (changes && json_object_get(app, "deployment") != NULL &&
            !cli_skips_guard(&a->s->args, GUARD_DEPLOYMENTS) &&
            !may_try_fix(a, cli_text(app, "deployment")) &&
            !cli_turn_may_replace(&a->turn, a->diff, cli_text(app, "deployment"))) {
            return cli_turn_await(&a->turn, cli_text(app, "deployment"));
        }
    }
    return check_running_jobs(a);
}

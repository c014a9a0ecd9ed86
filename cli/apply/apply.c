/* See apply.h. The command plans, uploads, sends the release, and follows it.
 *
 * It uploads files and sends the release in its turn (turn.h). If the cluster changes
 * before that is done, the command starts over with the images that it has built. */
#include "cli/apply/apply.h"

#include "cli/apply/closing.h"
#include "cli/apply/gateways.h"
#include "cli/apply/holders.h"
#include "cli/apply/outcome.h"
#include "cli/apply/planning.h"
#include "cli/apply/readers.h"
#include "cli/apply/review.h"
#include "cli/apply/stepwise/sequence.h"
#include "cli/apply/submission.h"
#include "cli/commands/readiness.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/https/certificates.h"
#include "cli/projects/previews.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/folders.h"
#include "cli/volumes/snapshots.h"

static int plan_and_review(struct cli_applying *a, bool *out_files_differ)
{
    int status = cli_planning_run(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_turn_look(&a->turn, a->diff, a->job_diff);
    /* A command that was overtaken still succeeds if it changes nothing. */
    if (status == CLI_DONE && cli_applying_changes(a)) {
        status = cli_turn_confirm(&a->turn);
    }
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_review_plan(a);
    if (status != CLI_DONE) {
        return status;
    }
    return cli_planning_check_files(a, out_files_differ);
}

/* Also without a change, because the masters may have lost an image. */
static int push_images(struct cli_applying *a)
{
    /* A release that the masters will refuse must not bring files or holders either. */
    bool sends = json_array_size(a->secrets) > 0 || cli_plan_changes(a->job_diff) ||
                 json_array_size(a->sources.images.unsent) > 0 ||
                 json_array_size(a->sources.stack.folders) > 0 ||
                 json_object_size(a->sources.stack.holder_hosts) > 0;
    int status = sends ? cli_review_obstacles(a) : CLI_DONE;
    return status != CLI_DONE ? status : cli_images_push(a->s, &a->sources.images);
}

static int upload_folders(struct cli_applying *a)
{
    const struct cli_stack *stack = &a->sources.stack;
    json_decref(a->snapshots); /* of an attempt that has started over */
    a->snapshots = json_array();
    return cli_folders_bring(a->s, stack->folders, a->files,
                             (struct cli_permit){cli_turn_confirm, &a->turn},
                             a->snapshots);
}

static int renew_preview(struct cli_applying *a)
{
    bool is_removing;
    int status = cli_preview_renew(a->s, &a->sources.stack, &is_removing);
    return is_removing ? CLI_START_OVER : status;
}

/* The turn is taken also without a change, because these files may take back a commit
 * that is still building. */
static int upload_files_in_turn(struct cli_applying *a, bool files_differ)
{
    int status = cli_turn_take(&a->turn);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_turn_confirm(&a->turn);
    if (status == CLI_DONE) {
        status = renew_preview(a);
    }
    if (status == CLI_DONE && cli_applying_changes(a)) {
        status = cli_holders_create(a);
    }
    if (status != CLI_DONE) {
        return status;
    }
    a->has_sent_files |= files_differ;
    return upload_folders(a);
}

/* Returns an exit status, or CLI_START_OVER. */
static int attempt_change(struct cli_applying *a)
{
    bool files_differ = false;
    int status = plan_and_review(a, &files_differ);
    if (status != CLI_DONE) {
        return status;
    }
    a->closes_project = cli_closing_is_due(a->s, &a->sources.stack);
    status = push_images(a);
    if (status != CLI_DONE || (a->turn.state == CLI_TURN_DENIED && !files_differ)) {
        return status;
    }
    status = upload_files_in_turn(a, files_differ);
    if (status != CLI_DONE || cli_applying_only_prepares_run(a)) {
        return status;
    }
    status = a->method->send(a);
    /* Another master has taken over since the plan was made. */
    if (status == CLI_NEEDS_STEPS) {
        a->method = &cli_stepwise;
        return CLI_START_OVER;
    }
    return status;
}

/* A further attempt prints only what is new in its plan and its notes. */
static int attempt_until_settled(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    json_auto_t *lines = json_object(), *earlier = json_object();
    const bool is_project = s->project != NULL;
    s->attempt_lines = lines;
    s->earlier_lines = earlier;
    int status;
    while ((status = attempt_change(a)) == CLI_START_OVER) {
        if (is_project) {
            (void)json_object_update(earlier, lines);
        }
        cli_planning_forget(a);
    }
    s->attempt_lines = s->earlier_lines = NULL;
    return status;
}

/* The deployment has succeeded. Check what visitors and backups get. */
static int confirm_release(struct cli_applying *a)
{
    struct cli_session *s = a->s;
    int status = cli_readers_restart(a);
    if (status != CLI_DONE) {
        return status;
    }
    if (!cli_has(&s->args, CLI_DETACH)) {
        const struct cli_dry_runs runs = cli_applying_dry_runs(a);
        cli_again_report(s, &runs);
    }
    if (a->closes_project) {
        cli_closing_run(s, &a->sources.stack);
    }
    cli_backups_check_targets(s, json_object_get(a->diff, "apps"));
    status = cli_gateways_confirm(s, a->sources.stack.group);
    if (status != CLI_DONE) {
        return status;
    }
    if (a->sources.stack.group == NULL || s->skips_watch) {
        cli_gateways_await(s, a->diff);
    }
    cli_certificates_report(s, json_object_get(a->diff, "apps"));
    return CLI_DONE;
}

int cli_apply_and_tell(struct cli_session *s, struct cli_applied *out)
{
    struct cli_applying a = {.s = s, .method = &cli_submission};
    s->mode = CLI_MODE_DEPLOY;
    cli_turn_init(&a.turn, s);
    int status = attempt_until_settled(&a);
    s->mode = CLI_MODE_READ;
    *out = (struct cli_applied){
        .one_off = json_incref(a.sources.stack.one_off),
        .awaited_jobs = json_incref(a.sources.stack.awaited_jobs),
        .run_secrets = json_incref(a.sources.stack.run_secrets),
        .has_changed = cli_applying_changes(&a) || a.has_sent_files,
        .release = mu_xstrdup(a.release),
        .diff = json_incref(a.diff),
        .job_diff = json_incref(a.job_diff),
        .deployment = json_incref(json_object_get(a.result, "deploymentId"))};
    cli_turn_end(&a.turn);
    if (status == CLI_DONE) {
        status = cli_outcome_await(&a);
    } else {
        cli_stepwise_report(&a);
    }
    if (status == CLI_DONE) {
        status = confirm_release(&a);
    } else if (a.has_sent_files && status != CLI_UNREACHABLE) {
        cli_snapshots_report(s, a.sources.stack.folders);
    }
    if (status == CLI_FAILED || status == CLI_CONFLICT) {
        cli_report_release_failure(s, a.release, NULL);
    }
    cli_planning_forget(&a);
    cli_sources_release(&a.sources);
    cli_turn_release(&a.turn);
    json_decref(a.accepted);
    json_decref(a.steps.owed);
    json_decref(a.snapshots);
    json_decref(a.files.changed);
    json_decref(a.result);
    free(a.release);
    return status;
}

void cli_applied_release(struct cli_applied *applied)
{
    json_decref(applied->one_off);
    json_decref(applied->awaited_jobs);
    json_decref(applied->run_secrets);
    json_decref(applied->diff);
    json_decref(applied->job_diff);
    json_decref(applied->deployment);
    free(applied->release);
}

int cli_apply(struct cli_session *s)
{
    struct cli_applied applied;
    int status = cli_apply_and_tell(s, &applied);
    cli_applied_release(&applied);
    return status;
}

/* See diff.h. */
#include "cli/apply/diff.h"

#include "cli/apply/counted_ports.h"
#include "cli/apply/diff_text.h"
#include "cli/apply/gateways.h"
#include "cli/apply/losses.h"
#include "cli/apply/origin.h"
#include "cli/apply/outcome.h"
#include "cli/apply/planning.h"
#include "cli/apply/review.h"
#include "cli/apply/submission.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Scripts run `diff` to learn whether the cluster matches the files. A default that an
 * upgrade has brought is shown, but it is no such difference. */
static bool differs_from_files(const struct cli_applying *a)
{
    bool differs = cli_plan_changes(a->job_diff) || json_array_size(a->secrets) > 0 ||
                   json_array_size(json_object_get(a->diff, "groups")) > 0;
    bool has_defaults = false;
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        /* A record must not hide that the app's last deployment has not ended. */
        bool is_unfinished =
            cli_diff_only_records(app) && json_object_get(app, "deployment") != NULL;
        if (json_is_true(json_object_get(app, "onlyDefaults")) && !is_unfinished &&
            !json_is_true(json_object_get(app, "runsJobs"))) {
            has_defaults = true;
        } else if (!cli_is(app, "action", "none") && !cli_is(app, "action", "unlisted")) {
            differs = true;
        }
    }
    return has_defaults ? differs : cli_applying_changes(a);
}

static void print_diff_json(struct cli_applying *a, bool differs)
{
    (void)json_object_del(a->diff, "knowsJobs");
    (void)json_object_set(a->diff, "secrets", a->secrets);
    (void)json_object_set_new(a->diff, "changed", json_boolean(differs));
    cli_print_json(a->s, json_incref(a->diff));
}

static void print_diff_text(struct cli_applying *a, bool has_same_files)
{
    struct cli_session *s = a->s;
    cli_review_print(a, false);
    bool has_failed = cli_outcome_report_failed(a, a->diff);
    if (cli_applying_changes(a) && s->wishes == NULL) {
        cli_say(s, "To apply this only if nobody changes these %s first, add --expect=%s",
                json_object_get(a->diff, "jobs") != NULL ? "definitions" : "apps",
                cli_text(a->diff, "token"));
    } else if (!cli_applying_changes(a) && !has_failed && has_same_files) {
        cli_say(s, "Nothing to change.");
    }
    cli_review_print_unlisted(a);
    /* A diff only warns. */
    (void)cli_losses_check(s, &a->sources.stack, a->diff, a->job_diff);
    cli_counted_ports_warn(s, a->sources.stack.group);
    (void)cli_gateways_check(s, a->sources.stack.group, a->diff);
}

static int show_plan_as_diff(struct cli_applying *a, int status, bool files_differ)
{
    bool differs = differs_from_files(a) || files_differ;
    json_t *jobs = json_object_get(a->job_diff, "jobs");
    if (json_array_size(jobs) > 0) {
        (void)json_object_set_new(a->diff, "token",
                                  json_sprintf("%s.%s", cli_text(a->diff, "token"),
                                               cli_text(a->job_diff, "token")));
        (void)json_object_set(a->diff, "jobs", jobs);
    }
    if (a->s->wants_json) {
        print_diff_json(a, differs);
    } else {
        print_diff_text(a, status == CLI_DONE && !files_differ);
    }
    /* A diff only warns. */
    (void)cli_origins_check(a);
    (void)cli_review_kept_defaults(a);
    return status == CLI_DONE && differs ? CLI_DIFFERENT : status;
}

static int plan_and_show(struct cli_applying *a)
{
    bool files_differ = false;
    int status = cli_planning_run(a);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_planning_check_files(a, &files_differ);
    return show_plan_as_diff(a, status, files_differ);
}

int cli_diff(struct cli_session *s)
{
    struct cli_applying a = {.s = s, .method = &cli_submission, .is_diff = true};
    s->mode = CLI_MODE_COMPARE;
    int status = plan_and_show(&a);
    cli_planning_forget(&a);
    json_decref(a.files.changed);
    cli_sources_release(&a.sources);
    return status;
}

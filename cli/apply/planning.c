/* See planning.h. */
#include "cli/apply/planning.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/corrected.h"
#include "cli/apply/readers.h"
#include "cli/apply/stepwise/sequence.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/volumes/folders.h"

static void forget_responses(struct cli_applying *a)
{
    cli_reply_release(&a->reply);
    json_decref(mu_steal(&a->diff));
    json_decref(mu_steal(&a->job_diff));
    json_decref(mu_steal(&a->secrets));
    json_decref(mu_steal(&a->origins));
}

void cli_planning_forget(struct cli_applying *a)
{
    forget_responses(a);
    free(mu_steal(&a->token));
    free(mu_steal(&a->job_token));
    json_decref(mu_steal(&a->request));
    json_decref(mu_steal(&a->files.current));
}

static int ask_for_plan(struct cli_applying *a)
{
    forget_responses(a);
    int status = a->method->plan(a);
    if (status != CLI_NEEDS_STEPS) {
        return status;
    }
    bool is_too_large = a->reply.status == 413 || a->reply.status == 507;
    a->method = &cli_stepwise;
    status = a->method->plan(a);
    if (status == CLI_DONE && is_too_large) {
        cli_hint(
            a->s,
            "Warning: This release is sent in parts, because it is too large or you have "
            "too many unfinished ones. If it fails, its jobs and secrets stay.");
    }
    return status;
}

static int make_dry_runs(struct cli_applying *a)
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
    const char *token = cli_value(&a->s->args, CLI_EXPECT);
    if (token != NULL) {
        size_t len = strcspn(token, ".");
        a->job_token = mu_xstrdup(token + len + (token[len] != '\0'));
        a->token = mu_xstrndup(token, len);
    }
    return ask_for_plan(a);
}

/* Add the one-off services that are due to the request. For a diff, those that run at
 * each apply are no difference. */
static int add_one_offs(struct cli_applying *a)
{
    const struct cli_dry_runs runs = cli_applying_dry_runs(a);
    json_auto_t *all = cli_again_choose(&runs, true);
    json_auto_t *again = cli_again_choose(&runs, !a->is_diff);
    int status = CLI_DONE;
    if (json_array_size(again) > 0) {
        (void)json_object_set(a->request, "again", again);
        status = ask_for_plan(a);
        cli_again_mark(a->diff, again);
    }
    if (json_array_size(all) > 0) {
        (void)json_object_set(a->diff, "again", all);
    }
    return status;
}

/* Each further round withholds the corrections of at least one more service. */
static int repeat_dry_runs(struct cli_applying *a)
{
    int status;
    a->sources.restarting = a->treated;
    do {
        a->has_withheld = false;
        cli_planning_forget(a);
        status = make_dry_runs(a);
    } while (a->has_withheld);
    a->sources.restarting = NULL;
    return status;
}

int cli_planning_run(struct cli_applying *a)
{
    a->treated = json_object();
    int status = make_dry_runs(a);
    if (a->has_withheld) {
        status = repeat_dry_runs(a);
    }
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
        cli_hint(a->s, "Warning: %s: %s", cli_service_name(a->s, cli_text(warning, "id")),
                 cli_text(warning, "message"));
    }
    if (status == CLI_DONE) {
        status = add_one_offs(a);
    }
    cli_corrected_mark(&a->sources.stack, a->diff, a->job_diff);
    return status;
}

int cli_planning_check_files(struct cli_applying *a, bool *out_differ)
{
    const struct cli_stack *stack = &a->sources.stack;
    /* An earlier attempt may have placed the files that services must read again. */
    json_t *changed = a->files.changed != NULL ? a->files.changed : json_object();
    a->files =
        (struct cli_folder_check){stack->scans, changed, json_object(), a->is_diff};
    int status = cli_folders_check(a->s, stack->folders, a->files, out_differ);
    if (status == CLI_DONE) {
        cli_readers_announce(a);
    }
    return status;
}

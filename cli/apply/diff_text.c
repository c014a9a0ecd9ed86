/* See diff_text.h. */
#include "cli/apply/diff_text.h"

#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/output/change_label.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

enum { DIFF_NAMES_MAX = 8, DIFF_LINE_MAX = 16 * 1024 };

static const char *plural_s(size_t count)
{
    return count == 1 ? "" : "s";
}

static char *value_text(const json_t *change, const char *side)
{
    const json_t *v = json_object_get(change, side);
    return v == NULL ? mu_xstrdup("(none)")
           : json_is_string(v) && json_string_value(v)[0] == '('
               ? mu_xstrdup(json_string_value(v)) /* "(hidden)", "(12 bytes)" */
               : json_dumps(v, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
}

char *cli_diff_change_text(const json_t *change, bool is_new)
{
    const char *field = cli_text(change, "member");
    mu_auto_free char *label = cli_change_label(field);
    const char *member = label != NULL ? label : field;
    mu_auto_free char *before = value_text(change, "before");
    mu_auto_free char *after = value_text(change, "after");
    if (json_object_get(change, "lines") != NULL) {
        return mu_xasprintf("%s:", member);
    }
    if (json_object_get(change, "before") == NULL &&
        json_object_get(change, "after") == NULL) {
        return mu_xstrdup(member);
    }
    if (is_new) {
        return mu_xasprintf("%s: %s", member, after);
    }
    if (strcmp(before, after) == 0) {
        return mu_xasprintf("%s: %s, changed", member, after);
    }
    return mu_xasprintf("%s: %s -> %s", member, before, after);
}

void cli_diff_print_change(struct cli_session *s, const json_t *change, bool is_new)
{
    mu_auto_free char *member = cli_change_label(cli_text(change, "member"));
    if (member == NULL) {
        return;
    }
    const json_t *lines = json_object_get(change, "lines");
    mu_auto_free char *heading = cli_diff_change_text(change, is_new);
    cli_say(s, "    %s", heading);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        MU_AUTO_BUF(text, DIFF_LINE_MAX);
        for (const char *p = line; p != NULL && *p != '\0'; p++) {
            (void)(*p == '\t' ? mu_buf_puts(&text, "    ") : mu_buf_putc(&text, *p));
        }
        cli_say(s, "      %s", mu_buf_str(&text));
    }
}

/* Append the first few members, tasks or texts. */
static void append_names(struct mu_buf *out, const json_t *list)
{
    size_t count = json_array_size(list);
    for (size_t i = 0; i < count && i < DIFF_NAMES_MAX; i++) {
        const json_t *one = json_array_get(list, i);
        struct plug_task_name name;
        (void)mu_buf_puts(out, i > 0 ? ", " : "");
        if (json_object_get(one, "host") != NULL) {
            (void)mu_buf_printf(out, "%s on %s",
                                plug_task_name(cli_text(one, "id"), &name),
                                cli_text(one, "host"));
        } else if (json_is_string(one)) {
            (void)mu_buf_puts(out, json_string_value(one));
        } else {
            (void)mu_buf_puts(out, cli_text(one, "member"));
        }
    }
    if (count > DIFF_NAMES_MAX) {
        (void)mu_buf_printf(out, " and %zu more", count - DIFF_NAMES_MAX);
    }
}

bool cli_diff_only_records(const json_t *app)
{
    return json_is_true(json_object_get(app, "onlyDefaults")) &&
           json_array_size(json_object_get(app, "changes")) == 0;
}

const char *cli_diff_missing_secret(const json_t *app)
{
    bool lacks_dir = cli_is(app, "misfitKind", "secrets_dir");
    return lacks_dir ? json_string_value(
                           json_array_get(json_object_get(app, "unstoredSecrets"), 0))
                     : NULL;
}

bool cli_diff_only_runs_again(const json_t *app)
{
    return cli_is(app, "action", "redeploy") &&
           json_array_size(json_object_get(app, "replaces")) == 0 &&
           (json_object_get(app, "repeats") != NULL ||
            json_object_get(app, "runsAgain") != NULL);
}

const char *cli_diff_redeploy_reason(const json_t *app)
{
    if (json_array_size(json_object_get(app, "replaces")) > 0) {
        return "some instances run another version, or restart with a dependency";
    }
    return json_object_get(app, "before") != NULL ? "its jobs have not succeeded yet"
                                                  : "its release has not succeeded yet";
}

static void print_obstacles(struct cli_session *s, const json_t *app)
{
    const json_t *jobs = json_object_get(app, "before");
    if (json_is_true(json_object_get(app, "runsJobs"))) {
        MU_AUTO_BUF(names, DIFF_LINE_MAX);
        append_names(&names, jobs);
        cli_say(s, "    First runs the job%s %s, which must succeed.",
                plural_s(json_array_size(jobs)), mu_buf_str(&names));
    }
    if (json_object_get(app, "misfit") != NULL) {
        cli_say(s, "    Does not fit: %s", cli_text(app, "misfit"));
    }
}

static void print_unstored_secrets(struct cli_session *s, const json_t *app)
{
    const json_t *secrets = json_object_get(app, "unstoredSecrets");
    for (size_t i = 0; i < json_array_size(secrets); i++) {
        const char *name = json_string_value(json_array_get(secrets, i));
        if (name != NULL) {
            cli_say(s,
                    "    The secret %s is not stored. Run 'muster secret set %s', unless "
                    "it is a file in the agents' --secrets_dir.",
                    name, name);
        }
    }
}

/* Return false if the row is about something else. */
static bool print_orphan(struct cli_session *s, const json_t *app)
{
    const char *id = cli_text(app, "id");
    if (cli_is(app, "action", "retire")) {
        cli_say(s, "remove %s (its volumes stay)", id);
        return true;
    }
    if (cli_is(app, "action", "unexpose")) {
        cli_say(s,
                "free the public ports and domains of %s, which is stopped and not in "
                "the files",
                id);
        return true;
    }
    return false;
}

static void print_app_diff(struct cli_session *s, const json_t *app, bool is_brief)
{
    MU_AUTO_BUF(names, DIFF_LINE_MAX);
    const json_t *changes = json_object_get(app, "changes"),
                 *tasks = json_object_get(app, "replaces");
    const char *id = cli_text(app, "id"), *action = cli_text(app, "action");
    size_t instances = (size_t)cli_integer(app, "instances"),
           restarts = json_array_size(tasks);
    bool is_new = cli_is(app, "action", "create"),
         stays = !is_new && !cli_is(app, "action", "delete");
    if (print_orphan(s, app)) {
        return;
    }
    /* One line at the end names what only runs again. */
    if (cli_diff_only_runs_again(app)) {
        return;
    }
    if (cli_diff_only_records(app)) {
        cli_say(s, "record what the file says about %s (restarts 0 instances)", id);
        return;
    }
    append_names(&names, is_brief ? changes : tasks);
    if (!stays) {
        cli_say(s, "%s %s (%zu instance%s)", action, id, instances, plural_s(instances));
    } else if (is_brief) {
        cli_say(s, "%s %s%s%s (restarts %zu instance%s)", action, id,
                names.len > 0 ? ": " : "", mu_buf_str(&names), restarts,
                plural_s(restarts));
    } else {
        cli_say(s, "%s %s", action, id);
    }
    if (is_brief) {
        return;
    }
    for (size_t i = 0; i < json_array_size(changes); i++) {
        cli_diff_print_change(s, json_array_get(changes, i), is_new);
    }
    if (cli_is(app, "action", "redeploy")) {
        cli_say(s, "    The definition stays, but %s.", cli_diff_redeploy_reason(app));
    }
    if (restarts > 0) {
        cli_say(s, "    Restarts %zu instance%s: %s", restarts, plural_s(restarts),
                mu_buf_str(&names));
    } else if (stays) {
        cli_say(s, "    Restarts no instance.");
    }
    if (json_object_get(app, "deployment") != NULL) {
        cli_say(s,
                "    The deployment %s is not over. If it is in the way, "
                "--cancel-deployments cancels it.",
                cli_text(app, "deployment"));
    }
}

void cli_diff_print_app_notes(struct cli_session *s, const json_t *app)
{
    const char *id = cli_service_name(s, cli_text(app, "id"));
    const json_t *kept = json_object_get(app, "manualSettings"),
                 *dropped = json_object_get(app, "droppedSettings"),
                 *target =
                     cli_find(json_object_get(app, "changes"), "member", "backup.to");
    print_unstored_secrets(s, app);
    if (kept != NULL) {
        mu_auto_free char *names = cli_joined(kept);
        cli_say(s, "keep %s: %s (added outside the file)", id, names);
    }
    if (dropped != NULL) {
        mu_auto_free char *names = cli_joined(dropped);
        cli_hint(s, "Warning: %s loses settings that were added outside the file: %s", id,
                 names);
    }
    /* An app without a Compose file keeps no backup.
     * A service without volumes of its own passes its `backup` to their owners. */
    if (target != NULL && json_object_get(target, "after") == NULL &&
        json_is_true(json_object_get(app, "hasVolumes"))) {
        cli_hint(s, "Warning: The backups of %s stop, because the file has no 'backup'.",
                 id);
    }
}

/* Users who have changed nothing in their files must learn what this default means. */
void cli_diff_explain_quick_failover(struct cli_session *s, const json_t *diff)
{
    json_auto_t *ids = json_array();
    size_t i, k;
    json_t *app, *change;
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "changes"), k, change) {
            if (cli_is(app, "action", "update") &&
                cli_is(change, "member", "quickFailover") &&
                json_is_true(json_object_get(change, "after"))) {
                (void)json_array_append_new(
                    ids, json_string(cli_service_name(s, cli_text(app, "id"))));
            }
        }
    }
    if (json_array_size(ids) == 0) {
        return;
    }
    MU_AUTO_BUF(names, DIFF_LINE_MAX);
    append_names(&names, ids);
    cli_say(s,
            "With quickFailover, instances of %s are replaced within seconds when their "
            "host is unresponsive. If an app must never run twice, give it 'neverTwice: "
            "true' (in a Compose file, below 'x-muster').",
            mu_buf_str(&names));
}

void cli_diff_print(struct cli_session *s, const json_t *diff, bool is_brief)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(diff, "groups"), i, one) {
        if (cli_is(one, "action", "create")) {
            cli_say(s, "create the group %s", cli_text(one, "id"));
        } else {
            cli_say(s, "update the group %s: enforceRole %s", cli_text(one, "id"),
                    cli_is(one, "action", "enforceRole") ? "true" : "false");
        }
    }
    json_array_foreach (json_object_get(diff, "apps"), i, one) {
        if (!cli_is(one, "action", "none") && !cli_is(one, "action", "unlisted")) {
            print_app_diff(s, one, is_brief);
            print_obstacles(s, one);
        }
        cli_diff_print_app_notes(s, one);
    }
    if (json_object_get(diff, "again") != NULL) {
        mu_auto_free char *names = cli_joined(json_object_get(diff, "again"));
        cli_say(s, "%s %s", is_brief ? "run" : "The next apply runs", names);
    }
    cli_diff_explain_quick_failover(s, diff);
}

const json_t *cli_diff_app_with_job(const json_t *apps, const char *id)
{
    size_t i, k;
    json_t *app, *job, *found = NULL;
    json_array_foreach (json_object_get(apps, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "before"), k, job) {
            if (json_is_string(job) && strcmp(json_string_value(job), id) == 0 &&
                (found == NULL || json_is_true(json_object_get(app, "runsJobs")))) {
                found = app;
            }
        }
    }
    return found;
}

void cli_diff_print_job_notes(struct cli_session *s, const json_t *job)
{
    const json_t *notes = json_object_get(job, "notes");
    size_t active = (size_t)cli_integer(job, "activeRuns");
    const char *next = json_string_value(json_array_get(json_object_get(job, "next"), 0));
    if (next != NULL) {
        cli_say(s, "    Next run: %s", next);
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const char *note = json_string_value(json_array_get(notes, i));
        cli_say(s, "    %s", note != NULL ? note : "");
    }
    if (active > 0 && cli_is(job, "action", "delete")) {
        cli_say(s,
                "    It has %zu active run%s, which the deletion waits for, unless you "
                "add --stop-job-runs.",
                active, plural_s(active));
    } else if (active > 0) {
        cli_say(
            s,
            "    It has %zu active run%s. A run that has started keeps its definition.",
            active, plural_s(active));
    }
}

static void print_job_diff(struct cli_session *s, const json_t *job, bool is_brief)
{
    MU_AUTO_BUF(names, DIFF_LINE_MAX);
    const json_t *changes = json_object_get(job, "changes");
    bool is_new = cli_is(job, "action", "create");
    append_names(&names, is_brief && !is_new ? changes : NULL);
    cli_say(s, "%s the job %s%s%s", cli_text(job, "action"), cli_text(job, "id"),
            names.len > 0 ? ": " : "", mu_buf_str(&names));
    for (size_t i = 0; !is_brief && i < json_array_size(changes); i++) {
        cli_diff_print_change(s, json_array_get(changes, i), is_new);
    }
    cli_diff_print_job_notes(s, job);
}

static bool runs_again(const json_t *apps, const json_t *job)
{
    size_t i;
    const json_t *id;
    json_array_foreach (json_object_get(apps, "again"), i, id) {
        if (json_equal(id, json_object_get(job, "id"))) {
            return true;
        }
    }
    return false;
}

const json_t *cli_diff_postponing_app(const json_t *apps, const json_t *job)
{
    const json_t *app = cli_diff_app_with_job(apps, cli_text(job, "id"));
    /* The app's unfinished release may wait for that very run. */
    bool is_awaited =
        cli_integer(job, "activeRuns") > 0 && cli_text(app, "deployment")[0] != '\0';
    if (is_awaited || json_is_true(json_object_get(app, "runsJobs")) ||
        runs_again(apps, job)) {
        return NULL;
    }
    return app;
}

void cli_diff_print_jobs(struct cli_session *s,
                         const json_t *diff,
                         const json_t *apps,
                         bool is_brief)
{
    size_t i;
    json_t *job;
    json_array_foreach (json_object_get(diff, "jobs"), i, job) {
        const char *id = cli_text(job, "id");
        if (cli_is(job, "action", "none") || cli_is(job, "action", "unlisted")) {
            continue;
        }
        const json_t *app = cli_diff_postponing_app(apps, job);
        print_job_diff(s, job, is_brief);
        if (app != NULL) {
            cli_say(s,
                    "    It does not run before the next release of %s. To run it now: "
                    "muster job start %s",
                    cli_text(app, "id"), id);
        }
    }
}

void cli_diff_print_unlisted(struct cli_session *s, const json_t *diff)
{
    const char *prune = s->wishes != NULL ? "--remove-orphans" : "--prune";
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(diff, "jobs"), i, one) {
        if (cli_is(one, "action", "unlisted")) {
            cli_hint(s, "The job %s is not in the files. It stays, unless you add %s.",
                     cli_service_name(s, cli_text(one, "id")), prune);
        }
    }
    json_array_foreach (json_object_get(diff, "apps"), i, one) {
        const char *id = cli_text(one, "id"), *name = cli_service_name(s, id);
        if (!cli_is(one, "action", "unlisted") ||
            json_is_true(json_object_get(one, "volumesOnly"))) {
            continue;
        }
        if (json_is_true(json_object_get(one, "retirable"))) {
            cli_hint(s,
                     "%s is not in the files. It %s, unless you add %s, which keeps its "
                     "volumes.",
                     name, cli_integer(one, "instances") > 0 ? "keeps running" : "stays",
                     prune);
        } else if (json_is_true(json_object_get(one, "hasVolumes"))) {
            cli_hint(s,
                     "%s is not in the files. It has persistent volumes, so only 'muster "
                     "app delete %s' deletes it.",
                     name, id + (id[0] == '/'));
        } else {
            cli_hint(s, "%s is not in the files. It stays, unless you add %s.", name,
                     prune);
        }
    }
}

/* See service_diff.h. */
#include "cli/apply/service_diff.h"

#include "base/alloc.h"
#include "cli/apply/commit.h"
#include "cli/apply/diff_text.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "definitions/changes/codec_service_summary.h"

struct service_diff {
    struct cli_session *s;
    const json_t *apps;            /* the whole plan of the apps */
    const json_t *stored, *wanted; /* the definitions of a Compose project's apps */
    bool is_brief;
    bool has_changed_service; /* or job */
    bool has_asked_git;
    char *commit;
};

static const json_t *keys_of_row(const json_t *row)
{
    const json_t *keys = json_object_get(row, "keys");
    return keys != NULL ? keys : json_object_get(row, "changes");
}

static bool is_row_unchanged(const json_t *row)
{
    return cli_is(row, "action", "none") || cli_is(row, "action", "unlisted");
}

/* The app has only kept the volumes of this service, as after an import. */
static bool becomes_service(const struct service_diff *d, const json_t *row)
{
    const char *id = cli_text(row, "id");
    return cli_is_volume_owner(cli_find(d->stored, "id", id)) &&
           cli_is_service(cli_find(d->wanted, "id", id));
}

/* `compose up` ends with a table of the services, which also says what it has started. */
static bool is_left_to_summary(const struct service_diff *d, const json_t *row)
{
    return d->s->is_brief && json_array_size(json_object_get(row, "notes")) == 0 &&
           (cli_is(row, "action", "create") || cli_is(row, "action", "redeploy") ||
            becomes_service(d, row));
}

static bool is_volume_owner_row(const json_t *row)
{
    return json_is_true(json_object_get(row, "volumesOnly"));
}

static bool has_changed_service(const json_t *rows)
{
    size_t i;
    const json_t *row;
    json_array_foreach (rows, i, row) {
        if (!is_row_unchanged(row) && !cli_is(row, "action", "redeploy") &&
            !is_volume_owner_row(row)) {
            return true;
        }
    }
    return false;
}

static bool loses_volume(const json_t *row)
{
    const json_t *key = cli_find(keys_of_row(row), "member", "volumes");
    size_t i, k;
    const json_t *before, *after;
    json_array_foreach (json_object_get(key, "before"), i, before) {
        bool stays = false;
        json_array_foreach (json_object_get(key, "after"), k, after) {
            stays |= json_equal(before, after) != 0;
        }
        if (!stays) {
            return true;
        }
    }
    return false;
}

/* The owner of shared volumes follows from the services that mount them. It needs a line
 * only if it loses a volume, or if no other line explains the change. */
static bool is_implied_owner(const struct service_diff *d, const json_t *row)
{
    return is_volume_owner_row(row) && d->has_changed_service &&
           (cli_is(row, "action", "create") ||
            (cli_is(row, "action", "update") && !loses_volume(row)));
}

static void say_keys(const struct service_diff *d, const json_t *row)
{
    size_t i;
    const json_t *key;
    json_array_foreach (d->is_brief ? NULL : keys_of_row(row), i, key) {
        cli_diff_print_change(d->s, key, cli_is(row, "action", "create"));
    }
}

/* The user has never written the name of a holder. */
static const char *name_of_row(const struct service_diff *d, const json_t *row)
{
    const char *id = cli_text(row, "id");
    return json_is_true(json_object_get(cli_find(d->wanted, "id", id), "holdsOnly"))
               ? "shared volumes"
               : cli_service_name(d->s, id);
}

/* `effect` ends the first line. */
static void say_update(struct service_diff *d, const json_t *row, const char *effect)
{
    const char *name = name_of_row(d, row);
    const json_t *keys = keys_of_row(row), *first = json_array_get(keys, 0);
    bool is_built = cli_find(keys, "member", "build") != NULL;
    if (is_built && !d->has_asked_git) {
        d->commit = cli_commit_find(d->s);
        d->has_asked_git = true;
    }
    bool is_one_line =
        json_array_size(keys) == 1 && json_object_get(first, "lines") == NULL;
    mu_auto_free char *text = is_one_line && !is_built && !d->is_brief
                                  ? cli_diff_change_text(first, false)
                                  : mrt_service_summary(keys, d->commit);
    cli_say(d->s, "%s: %s%s", name, text[0] != '\0' ? text : "update", effect);
    if (!is_one_line) {
        say_keys(d, row);
    }
}

static void say_app_change(struct service_diff *d, const json_t *app)
{
    struct cli_session *s = d->s;
    const char *name = name_of_row(d, app);
    size_t restarts = json_array_size(json_object_get(app, "replaces"));
    mu_auto_free char *effect = restarts > 0
                                    ? mu_xasprintf(" (restarts %zu instance%s)", restarts,
                                                   restarts > 1 ? "s" : "")
                                    : mu_xstrdup(" (no restart)");
    if (cli_is(app, "action", "create")) {
        cli_say(s, "%s: new %s", name, is_volume_owner_row(app) ? "volumes" : "service");
        say_keys(d, app);
    } else if (cli_is(app, "action", "delete")) {
        cli_say(s, "%s: remove", name);
    } else if (cli_is(app, "action", "retire")) {
        cli_say(s, "%s: remove (its volumes stay)", name);
    } else if (cli_is(app, "action", "unexpose")) {
        cli_say(s,
                "%s: free its public ports and domains (stopped, and not in the files)",
                name);
    } else if (cli_diff_only_records(app)) {
        if (!s->is_brief) {
            cli_say(s, "%s: record what the file says about it%s", name, effect);
        }
    } else if (!cli_is(app, "action", "redeploy")) {
        say_update(d, app, effect);
    } else if (!cli_diff_only_runs_again(app)) {
        cli_say(s, "%s: deploy again, because %s%s", name, cli_diff_redeploy_reason(app),
                effect);
    }
}

static void say_job_change(struct service_diff *d, const json_t *job)
{
    const char *name = cli_service_name(d->s, cli_text(job, "id"));
    if (cli_is(job, "action", "create")) {
        cli_say(d->s, "%s: new %s", name,
                json_array_size(json_object_get(job, "next")) > 0 ? "cron job" : "job");
        say_keys(d, job);
    } else if (cli_is(job, "action", "delete")) {
        cli_say(d->s, "%s: remove", name);
    } else {
        say_update(d, job, "");
    }
    cli_diff_print_job_notes(d->s, job);
}

static void say_job_changes(struct service_diff *d, const json_t *jobs)
{
    size_t i;
    const json_t *job;
    json_array_foreach (jobs, i, job) {
        const json_t *app =
            is_row_unchanged(job) ? NULL : cli_diff_postponing_app(d->apps, job);
        if (!is_row_unchanged(job) && (app != NULL || !is_left_to_summary(d, job))) {
            say_job_change(d, job);
        }
        if (app != NULL) {
            const char *name = cli_service_name(d->s, cli_text(job, "id"));
            cli_say(d->s,
                    "    It does not run before the next release of %s. To run it now: "
                    "muster compose run --rm %s",
                    cli_service_name(d->s, cli_text(app, "id")), name);
        }
    }
}

/* Several services may wait for the same job. */
static void say_what_runs(const struct service_diff *d)
{
    json_auto_t *seen = json_object(), *first = json_array(), *again = json_array();
    size_t i, k;
    json_t *app, *id;
    json_array_foreach (json_object_get(d->apps, "apps"), i, app) {
        bool runs =
            !is_row_unchanged(app) && json_is_true(json_object_get(app, "runsJobs"));
        json_array_foreach (runs ? json_object_get(app, "before") : NULL, k, id) {
            if (json_object_get(seen, json_string_value(id)) == NULL) {
                (void)json_object_set(seen, json_string_value(id), id);
                (void)json_array_append(first, id);
            }
        }
    }
    json_array_foreach (json_object_get(d->apps, "again"), i, id) {
        if (json_object_get(seen, json_string_value(id)) == NULL) {
            (void)json_array_append(again, id);
        }
    }
    if (json_array_size(first) > 0) {
        mu_auto_free char *names = cli_service_names(d->s, first);
        cli_say(d->s, "First runs the job%s %s, which must succeed.",
                json_array_size(first) > 1 ? "s" : "", names);
    }
    if (json_array_size(again) > 0 && !d->s->is_brief) {
        mu_auto_free char *names = cli_service_names(d->s, again);
        cli_say(d->s, "%s %s again.", d->is_brief ? "Runs" : "The next 'up' runs", names);
    }
}

void cli_service_diff_print(const struct cli_applying *a, bool is_brief)
{
    struct service_diff d = {.s = a->s,
                             .apps = a->diff,
                             .stored = a->sources.stack.cluster.apps,
                             .wanted = json_object_get(a->sources.stack.group, "apps"),
                             .is_brief = is_brief};
    d.has_changed_service = has_changed_service(json_object_get(a->diff, "apps")) ||
                            has_changed_service(json_object_get(a->job_diff, "jobs"));
    say_job_changes(&d, json_object_get(a->job_diff, "jobs"));
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        const char *name = cli_service_name(d.s, cli_text(app, "id"));
        if (!is_row_unchanged(app) && !is_left_to_summary(&d, app) &&
            !is_implied_owner(&d, app)) {
            say_app_change(&d, app);
        }
        if (!is_row_unchanged(app) && json_object_get(app, "misfit") != NULL) {
            cli_say(d.s, "%s does not fit: %s", name, cli_text(app, "misfit"));
        }
        if (!is_row_unchanged(app) && !is_brief &&
            json_object_get(app, "deployment") != NULL) {
            cli_say(d.s,
                    "    The last release of %s is not over. If it is in the way, "
                    "--cancel-deployments cancels it.",
                    name);
        }
        cli_diff_print_app_notes(d.s, app);
    }
    say_what_runs(&d);
    cli_diff_explain_quick_failover(d.s, a->diff);
    free(d.commit);
}

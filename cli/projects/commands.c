/* See commands.h. Each command tries the app first. So an app costs no further request,
 * and does not depend on the extension. */
#include "cli/projects/commands.h"

#include <string.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "base/utf8.h"
#include "cli/commands/app_changes.h"
#include "cli/commands/app_views.h"
#include "cli/commands/services.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/pulls.h"
#include "cli/output/advice.h"
#include "cli/output/amounts.h"
#include "cli/output/change_label.h"
#include "cli/output/service_name.h"
#include "cli/projects/previews.h"
#include "cli/projects/requests.h"
#include "cli/session.h"
#include "cli/volumes/titles.h"
#include "system/clock.h"

enum { RELEASE_TEXT_MAX = 1024 * 1024, SUBJECT_SHOWN_BYTES = 72 };

static bool has_project_flag(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static int run_for_app_or_project(struct cli_session *s,
                                  int (*for_app)(struct cli_session *s),
                                  int (*for_project)(struct cli_session *s,
                                                     const char *id,
                                                     json_t *project))
{
    s->may_mean_project = true;
    int status = for_app(s);
    if (s->may_mean_project) {
        s->may_mean_project = false;
        return status;
    }
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_auto_t *project = NULL, *rows = NULL;
    status = strcmp(id, "/") != 0 ? cli_project_get(s, id, true, &project) : CLI_DONE;
    if (project != NULL) {
        return for_project(s, id, project);
    }
    bool is_off = s->lacks_route;
    if (status == CLI_DONE || status == CLI_FAILED) {
        status = cli_refuse_unknown_app(s, id);
    }
    if (is_off && cli_view_apps(s, id, &rows) == CLI_DONE && json_array_size(rows) > 0) {
        (void)cli_project_refuse_off(s); /* the status stays that of a missing app */
    }
    return status;
}

/* ---- releases ---- */

static char *short_commit(const json_t *release)
{
    const char *commit = cli_text(release, "commit");
    size_t len = strcspn(commit, "-");
    return mu_xasprintf("%.*s%s", (int)(len < 12 ? len : 12), commit, commit + len);
}

static void put_release_kind(const json_t *release, struct mu_buf *out)
{
    (void)mu_buf_puts(out, cli_text(release, "kind"));
    if (cli_integer(release, "restores") > 0) {
        (void)mu_buf_printf(out, " to %d", (int)cli_integer(release, "restores"));
    }
}

/* Most releases of a Compose project come from `up`, so only the others name their kind.
 */
static void put_release_summary(const json_t *release, struct mu_buf *out)
{
    if (!cli_is(release, "kind", "apply")) {
        put_release_kind(release, out);
        (void)mu_buf_puts(out, ": ");
    }
    (void)mu_buf_puts(out, cli_text(release, "summary"));
}

/* The line names members and no values, because it ends up in the logs of pipelines. */
static void
put_release_changes(const json_t *release, const char *project, struct mu_buf *out)
{
    size_t i, k, shown = 0;
    const json_t *change, *detail;
    put_release_kind(release, out);
    json_array_foreach (json_object_get(release, "changes"), i, change) {
        const char *id = cli_text(change, "id");
        bool is_removal = has_project_flag(change, "retired");
        if (has_project_flag(change, "holder")) {
            continue;
        }
        (void)mu_buf_printf(out, "%s%s %s%s", shown++ == 0 ? ": " : "; ",
                            is_removal ? "remove" : cli_text(change, "action"),
                            cli_is(change, "kind", "job") ? "job " : "",
                            cli_is_below(id, project) && strcmp(id, project) != 0
                                ? id + strlen(project) + 1
                                : id);
        size_t count = 0;
        const json_t *details = is_removal ? NULL : json_object_get(change, "changes");
        json_array_foreach (details, k, detail) {
            mu_auto_free char *member = cli_change_label(cli_text(detail, "member"));
            if (member != NULL) {
                (void)mu_buf_printf(out, "%s%s", count++ == 0 ? " (" : ", ", member);
            }
        }
        (void)mu_buf_puts(out, count > 0 ? ")" : "");
    }
    json_array_foreach (json_object_get(release, "secrets"), k, change) {
        const struct plug_project_secret secret = plug_project_secret_parse(
            json_is_string(change) ? json_string_value(change) : "");
        (void)mu_buf_printf(out, "%sset %s %s", shown + k == 0 ? ": " : "; ",
                            plug_secret_noun(secret), secret.key);
    }
}

static bool is_repeated_release(const json_t *release)
{
    const json_t *changes = json_object_get(release, "changes");
    return cli_is(release, "kind", "apply") && changes != NULL &&
           json_array_size(changes) == 0 &&
           json_array_size(json_object_get(release, "secrets")) == 0;
}

static void add_release_row(const struct cli_session *s,
                            struct cli_table *t,
                            const char *id,
                            const json_t *release)
{
    char age[CLI_AMOUNT_TEXT];
    mu_auto_free char *commit = short_commit(release);
    MU_AUTO_BUF(changes, RELEASE_TEXT_MAX);
    if (cli_uses_compose_terms(s) && json_object_get(release, "summary") != NULL) {
        put_release_summary(release, &changes);
    } else if (cli_uses_compose_terms(s) && is_repeated_release(release)) {
        (void)mu_buf_puts(&changes, "none, deployed again");
    } else {
        put_release_changes(release, id, &changes);
    }
    const json_t *ahead = json_object_get(release, "ahead");
    mu_auto_free char *names = cli_service_names(s, ahead);
    mu_auto_free char *exception = mu_xasprintf(", ahead for its data: %s", names);
    const json_t *unready = json_object_get(release, "unready");
    mu_auto_free char *unready_names = cli_service_names(s, unready);
    cli_table_addf(t, CLI_BOLD, "%d", (int)cli_integer(release, "number"));
    cli_table_addf(t,
                   cli_is(release, "outcome", "succeeded") ? CLI_GREEN
                   : cli_is(release, "outcome", "failed")  ? CLI_RED
                                                           : CLI_YELLOW,
                   "%s%s%s%s%s%s", cli_text(release, "outcome"),
                   unready != NULL ? ", deployed" : "",
                   unready_names[0] != '\0' ? ", not ready: " : "", unready_names,
                   has_project_flag(release, "rolledBack") ? ", rolled back" : "",
                   json_array_size(ahead) > 0 ? exception : "");
    cli_table_add(t, CLI_PLAIN,
                  cli_format_age(cli_text(release, "at"), rt_clock_wall_ms(), age));
    cli_table_add(t, CLI_PLAIN, cli_text(release, "author"));
    const char *subject = cli_text(release, "subject");
    size_t len = mu_utf8_whole(subject, strnlen(subject, SUBJECT_SHOWN_BYTES));
    cli_table_addf(t, CLI_PLAIN, "%s%s%.*s%s", commit, len > 0 ? " " : "", (int)len,
                   subject, subject[len] != '\0' ? "..." : "");
    cli_table_add(t, CLI_PLAIN, mu_buf_str(&changes));
}

void cli_project_say_release_reason(struct cli_session *s, const json_t *release)
{
    if (json_object_get(release, "reason") != NULL) {
        cli_say(s, "Release %d has not succeeded. %s",
                (int)cli_integer(release, "number"), cli_text(release, "reason"));
    }
}

int cli_project_releases(struct cli_session *s, const char *id, json_t *project)
{
    static const struct cli_column columns[] = {
        {.title = "RELEASE"},
        {.title = "OUTCOME"},
        {.title = "AGE", .is_right = true},
        {.title = "AUTHOR"},
        {.title = "COMMIT", .can_shrink = true},
        {.title = "CHANGES", .can_shrink = true},
    };
    json_t *release, *all = json_object_get(project, "releases");
    struct cli_table t;
    size_t i;
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O*, s:O*}", "releases", all, "rollback",
                                    json_object_get(project, "rollback")));
        return CLI_DONE;
    }
    if (json_array_size(all) == 0) {
        cli_say(s, "%s has no releases yet.", id + cli_uses_compose_terms(s));
        return CLI_DONE;
    }
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (all, i, release) {
        add_release_row(s, &t, id, release);
    }
    cli_print_table(s, &t);
    json_array_foreach (all, i, release) {
        cli_project_say_release_reason(s, release);
    }
    if (cli_integer(project, "rollback") > 0) {
        mu_auto_free char *rollback = cli_advice_for_project(s, "rollback", id);
        cli_hint(s, "'%s' rolls back to release %d.", rollback,
                 (int)cli_integer(project, "rollback"));
    }
    return CLI_DONE;
}

int cli_project_rollback(struct cli_session *s, const char *id, json_t *project)
{
    uint64_t number = (uint64_t)cli_integer(project, "rollback");
    json_auto_t *order = json_pack("{s:s}", "action", "rollback");
    if (s->args.words.count == 1) {
        /* The leader's choice holds only for the releases that it has seen. */
        (void)json_object_set(
            order, "expect",
            json_object_get(json_object_get(project, "release"), "number"));
    } else if (mu_parse_u64(s->args.words.v[1], &number, NULL) < 0 || number == 0 ||
               number > UINT32_MAX) {
        mu_auto_free char *list = cli_advice_for_project(s, "versions", id);
        cli_error(s, "'%s' is not the number of a release. '%s' lists them.",
                  s->args.words.v[1], list);
        return CLI_USAGE;
    }
    if (number > 0) {
        (void)json_object_set_new(order, "release", json_integer((json_int_t)number));
    }
    return cli_project_order(s, id, order);
}

static int restart_project(struct cli_session *s, const char *id, json_t *project)
{
    size_t i;
    const char *app;
    const json_t *row, *images;
    json_auto_t *before = json_object();
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        app = cli_text(row, "id");
        /* An app without digests gets no entry. */
        (void)json_object_set_new(before, app, cli_pulls_current_images(s, app));
    }
    /* Unlike `compose restart`, this resolves the tags again. Pipelines deploy that way.
     */
    json_auto_t *order = json_pack("{ss}", "action", "restart");
    int status = cli_project_order(s, id, order);
    if (status == CLI_DONE || status == CLI_FAILED) {
        json_object_foreach (before, app, images) {
            cli_pulls_report_changes(s, app, images);
        }
    }
    return status;
}

/* ---- show and why ---- */

static void say_project_notes(struct cli_session *s, const json_t *project)
{
    static const char *const sentences[] = {"why", "problem"};
    for (size_t i = 0; i < MU_COUNT_OF(sentences); i++) {
        if (json_object_get(project, sentences[i]) != NULL) {
            cli_say(s, "%s", cli_text(project, sentences[i]));
        }
    }
    const char *obstacle = cli_text(json_object_get(project, "preview"), "problem");
    if (obstacle[0] != '\0') {
        cli_say(s, "The preview has expired, but cannot be removed. %s", obstacle);
    }
}

static void say_project_secrets(struct cli_session *s, const json_t *secrets)
{
    size_t i, count = 0;
    const json_t *row;
    json_auto_t *variables = json_array();
    json_array_foreach (secrets, i, row) {
        const struct plug_project_secret secret =
            plug_project_secret_parse(cli_text(row, "name"));
        if (secret.kind == PLUG_SECRET_VARIABLE) {
            (void)json_array_append_new(variables, json_string(secret.key));
        } else if (!secret.is_internal) {
            cli_say(s, "%-10s %s%s", count++ == 0 ? "Secrets" : "", secret.key,
                    has_project_flag(row, "applied") ? " (from its files)" : "");
        }
    }
    cli_say_titled(s, "Variables", variables);
}

static void say_project_parts(struct cli_session *s, const json_t *project)
{
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(project, "jobs"), i, row) {
        cli_say(s, "%-10s %s%s", i == 0 ? "Jobs" : "", cli_text(row, "id"),
                has_project_flag(row, "paused") ? " (paused)" : "");
    }
    json_array_foreach (json_object_get(project, "volumes"), i, row) {
        mu_auto_free char *scope = cli_volume_scope(row);
        cli_say(s, "%-10s %s of %s, on %s", i == 0 ? "Volumes" : "", cli_volume_name(row),
                scope, cli_text(row, "host"));
    }
    say_project_secrets(s, json_object_get(project, "secrets"));
    cli_say_titled(s, "Images", json_object_get(project, "images"));
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        if (json_object_get(row, "manual") != NULL) {
            mu_auto_free char *names = cli_joined(json_object_get(row, "manual"));
            cli_say(s, "%-10s %s: %s. Deploys keep that.", "Manual", cli_text(row, "id"),
                    names);
        }
        if (json_object_get(row, "edited") != NULL) {
            mu_auto_free char *members = cli_joined(json_object_get(row, "edited"));
            cli_say(s, "%-10s %s: %s. The next 'muster apply' undoes that.", "Edited",
                    cli_text(row, "id"), members);
        }
    }
}

static int show_project(struct cli_session *s, const char *id, json_t *project)
{
    const json_t *release = json_object_get(project, "release");
    if (s->wants_json) {
        cli_print_json(s, json_incref(project));
        return CLI_DONE;
    }
    bool is_parent = has_project_flag(project, "previewParent");
    cli_say(s, "%-10s %s", is_parent ? "Group" : "Project", id);
    /* The table below says whether the services really run. */
    cli_say(s, "%-10s %s", "State",
            cli_is(project, "state", "running") ? "started" : cli_text(project, "state"));
    mu_auto_free char *expiry = cli_preview_expiry(json_object_get(project, "preview"));
    if (expiry[0] != '\0') {
        cli_say(s, "%-10s %s", "Expires", expiry);
    }
    if (release != NULL) {
        char age[CLI_AMOUNT_TEXT];
        const char *author = cli_text(release, "author");
        mu_auto_free char *commit = short_commit(release);
        cli_say(s, "%-10s %d (%s), %s ago%s%s%s%s", "Release",
                (int)cli_integer(release, "number"), cli_text(release, "outcome"),
                cli_format_age(cli_text(release, "at"), rt_clock_wall_ms(), age),
                author[0] != '\0' ? ", by " : "", author,
                commit[0] != '\0' ? ", commit " : "", commit);
    }
    size_t i;
    json_t *app;
    json_auto_t *services = json_array();
    json_array_foreach (json_object_get(project, "apps"), i, app) {
        cli_add_services(s, app);
        (void)json_array_extend(services,
                                json_object_get(app, "services")); /* optional */
    }
    cli_say_services(s, services);
    say_project_parts(s, project);
    say_project_notes(s, project);
    cli_project_say_release_reason(s, json_object_get(project, "release"));
    cli_say(s, "%s", "");
    /* In other projects, the user has defined the holders. */
    return is_parent || has_project_flag(project, "compose") ? cli_app_list_services(s)
                                                             : cli_app_list(s);
}

void cli_project_say_state(struct cli_session *s, const char *name, const json_t *project)
{
    if (!cli_is(project, "state", "running")) {
        cli_say(s, "The project %s is %s.", name,
                cli_is(project, "state", "removing") ? "being removed"
                                                     : cli_text(project, "state"));
    }
    say_project_notes(s, project);
}

int cli_project_why(struct cli_session *s, const char *id, json_t *project)
{
    json_auto_t *rows = NULL;
    int status = cli_view_apps(s, id, &rows);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s, s:O*, s:O*, s:O*, s:O}", "id", id,
                                    "state", cli_text(project, "state"), "why",
                                    json_object_get(project, "why"), "problem",
                                    json_object_get(project, "problem"), "release",
                                    json_object_get(project, "release"), "apps", rows));
        return CLI_DONE;
    }
    if (cli_is(project, "state", "running") && json_array_size(rows) == 0) {
        cli_say(s, "The project %s has only jobs. 'muster job list' shows them.", id);
    }
    cli_project_say_state(s, id, project);
    cli_project_say_release_reason(s, json_object_get(project, "release"));
    const char *word = s->args.words.v[0];
    for (size_t i = 0; i < json_array_size(rows) && status == CLI_DONE; i++) {
        const json_t *row = json_array_get(rows, i);
        s->args.words.v[0] = cli_text(row, "id");
        status = cli_app_why(s);
        cli_client_reset_patience(s->client); /* see cli_say_last_output() */
    }
    s->args.words.v[0] = word;
    return status;
}

int cli_show_app_or_project(struct cli_session *s)
{
    return run_for_app_or_project(s, cli_app_show, show_project);
}

int cli_why_app_or_project(struct cli_session *s)
{
    return run_for_app_or_project(s, cli_app_why, cli_project_why);
}

int cli_versions_app_or_project(struct cli_session *s)
{
    return run_for_app_or_project(s, cli_app_versions, cli_project_releases);
}

int cli_restart_app_or_project(struct cli_session *s)
{
    return run_for_app_or_project(s, cli_app_restart, restart_project);
}

int cli_rollback_app_or_project(struct cli_session *s)
{
    return run_for_app_or_project(s, cli_app_rollback, cli_project_rollback);
}

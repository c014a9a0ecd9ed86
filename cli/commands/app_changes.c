/* See app_changes.h. All changes go through Marathon's API
 * (docs/mesos/marathon-api.md). A command sends its change, and cli_follow_change()
 * waits for the deployment that the answer names. */
#include "cli/commands/app_changes.h"

#include <stdbool.h>
#include <string.h>

#include <jansson.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/commands/deletion.h"
#include "cli/commands/progress.h"
#include "cli/commands/readiness.h"
#include "cli/commands/run_ports.h"
#include "cli/commands/transfer.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/definition.h"
#include "cli/documents/document.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/pulls.h"
#include "cli/people/defaults.h"
#include "cli/session.h"

/* `muster app set` tries again if another client changes the app at the same time. TRIES
 * limits the attempts, because a program may change the app constantly. NAMES_MAX is the
 * highest number that `muster run` appends to an id to make it unique. */
enum { TRIES = 5, NAMES_MAX = 100 };

/* The commands for apps also change pods. Marathon's API has separate paths for
 * pods, and names the deployment of a pod only in an HTTP header. */

/* True if the definition describes a pod. */
static bool is_pod(const json_t *definition)
{
    return json_is_array(json_object_get(definition, "containers"));
}

/* Return the id of the pod's running deployment, or "" if the deployment has already
 * ended. The caller frees the string. */
static char *find_deployment(struct cli_session *s, const char *id)
{
    struct cli_reply r;
    char *found = NULL;
    if (cli_ask(s, "GET", "/v2/deployments", NULL, &r) == CLI_DONE) {
        found = mu_xstrdup(cli_text(cli_find_deployment(r.json, id), "id"));
    }
    cli_reply_release(&r);
    return found != NULL ? found : mu_xstrdup("");
}

/* Send a change of the pod `id`. If `id` is NULL, the request creates a new pod. `part`
 * follows the id in the path, such as "::restart", and may be "". The function adds the
 * member `deploymentId` to the answer, so that the answer looks like an answer about an
 * app. Returns the same values as cli_ask(). */
static int send_pod(struct cli_session *s,
                    const char *method,
                    const char *id,
                    const char *part,
                    const char *query,
                    const json_t *body,
                    struct cli_reply *out)
{
    mu_auto_free char *encoded = id != NULL ? cli_encode_app(id) : mu_xstrdup("");
    mu_auto_free char *path =
        mu_xasprintf("/v2/pods%s%s?%s%s", encoded, part, query,
                     strcmp(method, "PUT") == 0 ? "&" CLI_WHOLE : "");
    int status = cli_ask(s, method, path, body, out);
    if (status != CLI_DONE || out->status < 200 || out->status >= 300) {
        return status;
    }
    /* The answer to DELETE has no body. */
    if (out->json == NULL) {
        out->json = json_object();
    }
    if (cli_text(out->json, "deploymentId")[0] == '\0') {
        const char *name = id != NULL ? id : cli_text(out->json, "id");
        mu_auto_free char *deployment = find_deployment(s, name);
        (void)json_object_set_new(out->json, "deploymentId", json_string(deployment));
    }
    return status;
}

static int refuse_usage(struct cli_session *s, const struct mu_error *err)
{
    cli_error(s, "%s", err->text);
    return CLI_USAGE;
}

/* The caller frees the result. */
static char *query_of(struct cli_session *s)
{
    mu_auto_free char *guards = cli_guards_marathon_query(&s->args);
    return mu_xasprintf("%s%s", guards, cli_is_strict(s) ? "&strict=true" : "");
}

/* Take a change that was written for an app, and send it to the pod with the same id.
 * Marathon's API has other paths and members for pods. */
static int change_pod(struct cli_session *s,
                      const char *method,
                      const char *id,
                      const char *rest,
                      const json_t *body,
                      struct cli_reply *out)
{
    mu_auto_free char *query = query_of(s);
    if (strcmp(method, "PATCH") != 0) {
        return send_pod(s, method, id, rest[0] != '\0' ? "::restart" : "", query, NULL,
                        out);
    }
    json_t *scaling = json_pack("{s:{s:O}}", "scaling", "instances",
                                json_object_get(body, "instances"));
    int status = send_pod(s, method, id, "", query, scaling, out);
    json_decref(scaling);
    return status;
}

/* Send a change of one app, and follow its deployment. `rest` comes after the id in the
 * path. Without --force, a deletion still cancels the app's running deployment, but other
 * changes do not. The master applies this rule. */
static int change_app(struct cli_session *s,
                      const char *method,
                      const char *id,
                      const char *rest,
                      const json_t *body,
                      enum cli_goal goal)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *query = cli_guards_marathon_query(&s->args);
    bool skips = strcmp(query, "force=false") != 0;
    const char *separator = strchr(rest, '?') == NULL ? "?" : "&";
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s%s%s%s", encoded, rest,
                                           skips ? separator : "", skips ? query : "");
    struct cli_reply r;
    int status = cli_ask(s, method, path, body, &r);
    /* People use the same commands for pods. */
    if (status == CLI_DONE && r.status == 404 && strcmp(method, "PUT") != 0) {
        cli_reply_release(&r);
        status = change_pod(s, method, id, rest, body, &r);
    }
    if (status == CLI_DONE && r.status == 404) {
        status = cli_refuse_unknown_app(s, id);
    } else if (status == CLI_DONE) {
        return cli_follow_change(s, &r, goal, id);
    }
    cli_reply_release(&r);
    return status;
}

/* ---- new apps ---- */

static int define_run(struct cli_session *s, json_t **out, char **out_note)
{
    struct mu_error err;
    json_auto_t *nodes = NULL;
    /* A mistake in the arguments is reported even if no master answers. */
    if (cli_definition_of_run(&s->args, NULL, out, out_note, &err) < 0) {
        return refuse_usage(s, &err);
    }
    int status = cli_has(&s->args, CLI_PORT) ? cli_run_read_nodes(s, &nodes) : CLI_DONE;
    if (nodes == NULL) {
        return status;
    }
    json_decref(mu_steal(out));
    free(mu_steal(out_note));
    return cli_definition_of_run(&s->args, nodes, out, out_note, &err) < 0
               ? refuse_usage(s, &err)
               : CLI_DONE;
}

int cli_run_app(struct cli_session *s)
{
    json_auto_t *app = NULL;
    mu_auto_free char *note = NULL;
    int status = define_run(s, &app, &note);
    status = status != CLI_DONE ? status
                                : cli_fit_to_role(s, app, !cli_has(&s->args, CLI_NAME));
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *name = mu_xstrdup(cli_text(app, "id"));
    mu_auto_free char *query = query_of(s);
    mu_auto_free char *path = mu_xasprintf("/v2/apps?musterDefaults=true&%s", query);
    mu_auto_free char *id = cli_app_id(name);
    /* An id that the user has chosen must not change. */
    bool is_chosen = cli_has(&s->args, CLI_NAME);
    struct cli_reply r;
    /* The master answers 409 if the id is taken. If this command has generated the id,
     * append a number and try again. */
    for (unsigned number = 2;; number++) {
        status = cli_ask(s, "POST", path, app, &r);
        if (status != CLI_DONE || r.status != 409 || is_chosen || number > NAMES_MAX) {
            break;
        }
        cli_reply_release(&r);
        free(id);
        id = mu_xasprintf("/%s-%u", name, number);
        (void)json_object_set_new(app, "id", json_string(id));
    }
    if (status != CLI_DONE) {
        cli_reply_release(&r);
        return status;
    }
    /* After the loop, the status is 409 only if the user chose the id with --name, or if
     * all numbers up to NAMES_MAX are in use. */
    bool is_taken = r.status == 409;
    if (cli_reply_is_good(&r) && !s->wants_json) {
        cli_say(s, "%s runs %s.", id, note);
    }
    status = cli_follow_change(s, &r, CLI_APP_STAYS, id);
    if (status == CLI_DONE && !s->wants_json) {
        cli_run_say_addresses(s, id, app);
        cli_say(
            s, "To see its logs: muster app logs %s   To delete it: muster app delete %s",
            id + 1, id + 1);
    } else if (is_taken) {
        cli_hint(s, "To change the app: muster app set %s KEY=VALUE", id + 1);
    }
    return status;
}

/* Read the app as Marathon's API has it. */
static int read_app(struct cli_session *s, const char *id, json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s?embed=app.muster", encoded);
    struct cli_reply r;
    int status = cli_ask_about_app(s, id, path, &r);
    if (status == CLI_DONE) {
        *out = json_incref(json_object_get(r.json, "app"));
    }
    cli_reply_release(&r);
    return status;
}

static int create_pod(struct cli_session *s, const json_t *json)
{
    mu_auto_free char *id = cli_app_id(cli_text(json, "id"));
    bool replaces = cli_has(&s->args, CLI_REPLACE) && cli_text(json, "id")[0] != '\0';
    struct cli_reply r;
    mu_auto_free char *query = query_of(s);
    int status =
        send_pod(s, replaces ? "PUT" : "POST", replaces ? id : NULL, "", query, json, &r);
    if (status != CLI_DONE) {
        cli_reply_release(&r);
        return status;
    }
    bool is_taken = r.status == 409 && !replaces;
    status = cli_follow_change(s, &r, CLI_APP_RUNS, id);
    if (is_taken) {
        cli_hint(s, "To replace the pod: muster app create --replace FILE");
    }
    return status;
}

static int create_one(struct cli_session *s, const json_t *json)
{
    if (is_pod(json)) {
        return create_pod(s, json);
    }
    /* GET /v2/apps/{id} answers {"app": {...}}, and the master accepts this form in
     * changes as well. */
    const char *wrapped = cli_text(json_object_get(json, "app"), "id");
    const char *name = wrapped[0] != '\0' ? wrapped : cli_text(json, "id");
    mu_auto_free char *id = cli_app_id(name);
    mu_auto_free char *encoded = cli_encode_app(id);
    /* Without an id, there is no app to replace. The master then explains the mistake in
     * its answer to POST. */
    bool replaces = cli_has(&s->args, CLI_REPLACE) && name[0] != '\0';
    mu_auto_free char *query = query_of(s);
    /* By default, a PUT keeps the members that the body leaves out. With
     * partialUpdate=false, the file replaces the whole definition. */
    mu_auto_free char *path =
        replaces
            ? mu_xasprintf("/v2/apps%s?partialUpdate=false&%s&" CLI_WHOLE, encoded, query)
            : mu_xasprintf("/v2/apps?%s", query);
    struct cli_reply r;
    int status = cli_ask(s, replaces ? "PUT" : "POST", path, json, &r);
    if (status != CLI_DONE) {
        cli_reply_release(&r);
        return status;
    }
    if (cli_reply_is_good(&r) && cli_text(r.json, "id")[0] != '\0') {
        free(id); /* use the master's spelling of the id */
        id = mu_xstrdup(cli_text(r.json, "id"));
    }
    bool is_taken = r.status == 409 && !replaces;
    status = cli_follow_change(s, &r, CLI_APP_RUNS, id);
    if (is_taken) {
        cli_hint(s, "To replace the app: muster app create --replace FILE");
    }
    return status;
}

int cli_app_create(struct cli_session *s)
{
    struct mu_error err;
    json_t *json;
    if (cli_documents_read_json(s->args.words.v[0], &json, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    bool is_group =
        json_object_get(json, "apps") != NULL || json_object_get(json, "groups") != NULL;
    int status =
        is_group || json_is_array(json) ? cli_import_apps(s, json) : create_one(s, json);
    json_decref(json);
    return status;
}

/* ---- changes of an app ---- */

static int collect_changes(struct cli_session *s,
                           const json_t *current,
                           json_t *change,
                           struct mu_error *err)
{
    int status = 0;
    for (size_t i = 1; i < s->args.words.count && status == 0; i++) {
        status = cli_definition_set(change, current, s->args.words.v[i], err);
    }
    for (size_t i = 0; i < s->args.values.count && status == 0; i++) {
        const struct cli_option_value *v = &s->args.values.v[i];
        if (v->option == CLI_ENV || v->option == CLI_LABEL) {
            status = cli_definition_set_pair(
                change, current, v->option == CLI_ENV ? "env" : "labels", v->text, err);
        }
    }
    if (status == 0 && json_object_size(change) == 0) {
        status = mu_fail(err, MU_E_INVALID,
                         "nothing to change; write for example cpus=0.5 or --env "
                         "KEY=VALUE");
    }
    return status;
}

/* Give `current` a null for each field of the master's plugins that it lacks. Returns
 * false if there is none, as with Marathon. */
static bool learn_fields(struct cli_session *s, json_t *current)
{
    struct cli_reply r;
    size_t known = json_object_size(current), i;
    json_t *name;
    if (cli_ask(s, "GET", "/muster/schema", NULL, &r) == CLI_DONE) {
        json_array_foreach (json_object_get(r.json, "x-fields"), i, name) {
            if (json_object_get(current, json_string_value(name)) == NULL) {
                (void)json_object_set_new(current, json_string_value(name), json_null());
            }
        }
    }
    cli_reply_release(&r);
    return json_object_size(current) > known;
}

static int collect_with_fields(struct cli_session *s,
                               json_t *current,
                               json_t *change,
                               struct mu_error *err)
{
    int status = collect_changes(s, current, change, err);
    if (status < 0 && learn_fields(s, current)) {
        (void)json_object_clear(change);
        status = collect_changes(s, current, change, err);
    }
    return status;
}

static void put_base_version(json_t *change, const char *version)
{
    bool only_removes = true;
    const char *key;
    json_t *value;
    json_object_foreach (change, key, value) {
        only_removes = only_removes && json_is_null(value);
    }
    /* By Marathon's rule, a version beside nothing but nulls asks for a rollback. A
     * member without effect makes it an update. */
    if (only_removes) {
        (void)json_object_set_new(change, "versionInfo", json_object());
    }
    (void)json_object_set_new(change, "version", json_string(version));
}

int cli_app_set(struct cli_session *s)
{
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *query = query_of(s);
    /* With strict=true, the master refuses a misspelled member and changes nothing. */
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s?strict=true&%s", encoded, query);
    mu_auto_free char *last_version = NULL;
    struct cli_reply r = {0};
    for (unsigned tries = 0;; tries++) {
        json_t *current;
        int status = read_app(s, id, &current);
        if (status != CLI_DONE) {
            cli_reply_release(&r);
            return status;
        }
        /* The update contains the version that it is based on. If another client has
         * changed the app since that version, the master refuses the update, and the loop
         * tries again. */
        const char *version = cli_text(current, "version");
        /* The master answers 422 to an outdated version, and also to other mistakes. If
         * the version has not changed since the last attempt, the mistake is the user's.
         */
        if (last_version != NULL &&
            (strcmp(last_version, version) == 0 || tries == TRIES)) {
            json_decref(current);
            return cli_follow_change(s, &r, CLI_APP_RUNS, id);
        }
        free(last_version);
        last_version = mu_xstrdup(version);
        json_t *change = json_object();
        struct mu_error err;
        status = collect_with_fields(s, current, change, &err);
        put_base_version(change, version);
        json_decref(current);
        cli_reply_release(&r);
        int asked = status < 0 ? CLI_DONE : cli_ask(s, "PUT", path, change, &r);
        json_decref(change);
        if (status < 0) {
            return refuse_usage(s, &err);
        }
        if (asked == CLI_DONE && r.status == 400) {
            (void)cli_reply_explain(s, &r);
            cli_reply_release(&r);
            return CLI_USAGE;
        }
        if (asked != CLI_DONE || cli_reply_is_good(&r) || r.status == 409) {
            return asked != CLI_DONE ? asked : cli_follow_change(s, &r, CLI_APP_RUNS, id);
        }
    }
}

int cli_app_scale(struct cli_session *s)
{
    uint64_t instances;
    struct mu_error err;
    /* Marathon stores the number of instances as a signed 32-bit integer. */
    if (mu_parse_u64(s->args.words.v[1], &instances, &err) < 0 || instances > INT32_MAX) {
        cli_error(s, "'%s' is not a number of instances.", s->args.words.v[1]);
        return CLI_USAGE;
    }
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_t *body = json_pack("{s:I}", "instances", (json_int_t)instances);
    /* PATCH refuses unknown apps, while PUT would try to create one. */
    int status = change_app(s, "PATCH", id, "", body, CLI_APP_RUNS);
    json_decref(body);
    return status;
}

int cli_apps_scale(struct cli_session *s, json_t *counts)
{
    const char *id;
    json_t *count;
    json_auto_t *changes = json_array();
    struct mu_strings ids = {0};
    json_object_foreach (counts, id, count) {
        mu_strings_add(&ids, id);
        json_t *change = json_pack("{s:s, s:O}", "id", id, "instances", count);
        (void)json_array_append_new(changes, change);
    }
    mu_auto_free char *query = cli_guards_marathon_query(&s->args);
    mu_auto_free char *path = mu_xasprintf("/v2/apps?%s", query);
    struct cli_reply r;
    int status = cli_ask(s, "PATCH", path, changes, &r);
    if (status != CLI_DONE) {
        cli_reply_release(&r);
    } else if (cli_has(&s->args, CLI_DETACH)) {
        status = cli_follow_change(s, &r, CLI_OTHER_GOAL, NULL);
    } else {
        status = cli_follow_apps(s, &r, &ids);
    }
    mu_strings_release(&ids);
    return status;
}

int cli_app_restart(struct cli_session *s)
{
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_auto_t *images = cli_pulls_current_images(s, id);
    int status = change_app(s, "POST", id, "/restart", NULL, CLI_APP_RUNS);
    if (status == CLI_DONE || status == CLI_FAILED) {
        cli_pulls_report_changes(s, id, images);
    }
    return status;
}

static int delete_apps(struct cli_session *s, const struct mu_strings *ids)
{
    /* One app that does not exist must not keep the others from being deleted. */
    int result = CLI_DONE;
    for (size_t i = 0; i < ids->count; i++) {
        int status = change_app(s, "DELETE", ids->v[i], "", NULL, CLI_APP_GONE);
        /* If no master answers, the requests for the other apps would fail in the same
         * way, each after a long wait. */
        if (status == CLI_INTERRUPTED || status == CLI_UNREACHABLE) {
            return status;
        }
        result = status != CLI_DONE ? status : result;
    }
    return result;
}

int cli_app_delete(struct cli_session *s)
{
    struct mu_strings ids = {0};
    for (size_t i = 0; i < s->args.words.count; i++) {
        mu_auto_free char *id = cli_app_id(s->args.words.v[i]);
        mu_strings_add(&ids, id);
    }
    int status = cli_deletion_confirm(s, &ids, true);
    status = status == CLI_DONE ? delete_apps(s, &ids) : status;
    mu_strings_release(&ids);
    return status;
}

/* ---- rollback ---- */

/* Remove the members that do not belong to the configuration of a version. The number of
 * instances is removed too, because `muster app scale` changes it. */
static void strip(json_t *definition)
{
    static const char *const names[] = {
        "version",      "versionInfo",     "instances",    "deployments",
        "tasks",        "tasksStaged",     "tasksRunning", "tasksUnhealthy",
        "tasksHealthy", "lastTaskFailure",
    };
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        (void)json_object_del(definition, names[i]);
    }
}

static int
read_version(struct cli_session *s, const char *id, const char *version, json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *text = cli_encode(version);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s/versions/%s", encoded, text);
    int status = cli_get(s, path, out);
    if (status == CLI_NOT_FOUND) {
        cli_hint(s, "'muster app versions %s' lists the versions.", id + 1);
    }
    return status;
}

/* Find the newest version with another configuration. Versions that only changed the
 * number of instances are left out, because `muster app scale` is for that. */
static int find_previous(struct cli_session *s, const char *id, json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s/versions", encoded);
    json_t *answer;
    int status = cli_get(s, path, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *versions = json_object_get(answer, "versions");
    json_t *present = NULL;
    size_t i;
    json_t *version;
    /* The list only has the times of the versions, so read them one by one. */
    json_array_foreach (versions, i, version) {
        json_t *one;
        status = read_version(s, id, json_string_value(version), &one);
        if (status != CLI_DONE) {
            break;
        }
        json_t *stripped = json_deep_copy(one);
        strip(stripped);
        /* The master lists the newest version first, which is the current version.
         * Continue to the first version that differs from it. */
        bool is_other = present != NULL && !json_equal(present, stripped);
        if (is_other) {
            *out = one;
            json_decref(stripped);
            break;
        }
        json_decref(one);
        json_decref(present);
        present = stripped;
    }
    if (status == CLI_DONE && i == json_array_size(versions)) {
        cli_error(s, "%s has no earlier configuration.", id);
        status = CLI_NOT_FOUND;
    }
    json_decref(present);
    json_decref(answer);
    return status;
}

/* Find the definition to go back to, on a master that knows only Marathon's API. */
static int choose_by_time(struct cli_session *s, const char *id, json_t **out)
{
    int status = s->args.words.count > 1 ? read_version(s, id, s->args.words.v[1], out)
                                         : find_previous(s, id, out);
    if (status == CLI_DONE) {
        cli_hint(s, "Rolling back to the configuration of %s.",
                 cli_text(*out, "version"));
    }
    return status;
}

/* Find the definition to go back to. */
static int choose_version(struct cli_session *s, const char *id, json_t **out)
{
    json_t *answer;
    int status = cli_view_versions(s, id, NULL, &answer);
    if (answer == NULL) {
        return status == CLI_DONE ? choose_by_time(s, id, out) : status;
    }
    bool is_named = s->args.words.count > 1;
    int good = (int)cli_integer(answer, "rollback");
    mu_auto_free char *number = mu_xasprintf("%d", good);
    json_decref(answer);
    if (!is_named && good == 0) {
        cli_error(s, "%s has no earlier configuration that ran well.", id);
        cli_hint(s, "A rollback keeps 'instances', 'backup' and the limits on who may "
                    "reach the app. 'muster app set' changes those.");
        cli_hint(s,
                 "Choose one from 'muster app versions %s', and name its number: muster "
                 "app rollback %s NUMBER",
                 id + 1, id + 1);
        return CLI_NOT_FOUND;
    }
    status = cli_view_versions(s, id, is_named ? s->args.words.v[1] : number, &answer);
    if (answer == NULL) {
        cli_hint(s, "'muster app versions %s' lists the versions.", id + 1);
        return status == CLI_DONE ? CLI_FAILED : status;
    }
    const json_t *version = json_array_get(json_object_get(answer, "versions"), 0);
    cli_hint(s, "%s is rolling back to version %d%s.", id,
             (int)cli_integer(version, "number"),
             is_named ? "" : ", the last one that ran well");
    const json_t *way_back = json_object_get(version, "way_back");
    cli_explain_rollback(s, way_back);
    *out =
        json_incref(json_object_get(way_back != NULL ? way_back : version, "definition"));
    json_decref(answer);
    return CLI_DONE;
}

/* A rollback takes the place of a release that is stuck. But cancelling a deployment of
 * several apps would leave the other apps half changed, so that needs --force. A
 * deployment that begins after this check must not be cancelled unseen, so the request
 * gets `force` only if *out_forces. */
static int check_deployment(struct cli_session *s, const char *id, bool *out_forces)
{
    json_t *all;
    int status = cli_get(s, "/v2/deployments", &all);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *running = cli_find_deployment(all, id);
    size_t count = json_array_size(json_object_get(running, "affectedApps")) +
                   json_array_size(json_object_get(running, "affectedPods"));
    *out_forces = running != NULL || cli_has(&s->args, CLI_FORCE);
    if (count > 1 && !cli_skips_guard(&s->args, GUARD_DEPLOYMENTS)) {
        cli_error(s, "A running deployment changes %s and %zu more.", id, count - 1);
        cli_hint(s, "To roll all of them back: muster deployment cancel %s", id + 1);
        cli_hint(s, "To stop the others where they are, add --cancel-deployments.");
        status = CLI_CONFLICT;
    }
    json_decref(all);
    return status;
}

static int
await_rolled_back(struct cli_session *s, const char *id, const char *deployment)
{
    json_auto_t *ids = json_pack("{s:b}", id, true);
    const struct cli_readiness wish = {.group = "/", .ids = ids};
    return cli_await_release_readiness(s, wish, deployment);
}

/* Keep the present number of instances, so that a rollback does not scale down an app
 * that is under load. */
static int deploy_old(struct cli_session *s,
                      const char *id,
                      json_t *old,
                      const json_t *current,
                      bool forces)
{
    json_t *instances = json_object_get(current, "instances");
    struct cli_reply r;
    int status;
    /* A definition does not say which values of stored secrets it had. */
    mu_auto_free char *version = cli_encode(cli_text(old, "version"));
    mu_auto_free char *allowed = cli_guards_query(&s->args);
    mu_auto_free char *query =
        mu_xasprintf("%ssecretsOf=%s%s", forces ? CLI_CANCELS "&" : "", version, allowed);
    strip(old);
    if (is_pod(old)) {
        (void)json_object_set(json_object_get(old, "scaling"), "instances", instances);
        status = send_pod(s, "PUT", id, "", query, old, &r);
    } else {
        mu_auto_free char *encoded = cli_encode_app(id);
        /* Replace the whole definition. Otherwise members that the old version does not
         * have would stay. */
        mu_auto_free char *path =
            mu_xasprintf("/v2/apps%s?partialUpdate=false&%s&" CLI_WHOLE, encoded, query);
        (void)json_object_set(old, "instances", instances);
        status = cli_ask(s, "PUT", path, old, &r);
    }
    if (status != CLI_DONE) {
        cli_reply_release(&r);
        return status;
    }
    return cli_follow_way_back(s, &r, id, json_object_get(current, "definition"), old,
                               await_rolled_back);
}

int cli_app_rollback(struct cli_session *s)
{
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    json_t *current = NULL;
    json_t *old = NULL;
    bool forces = false;
    int status = cli_view_app(s, id, &current);
    status = status == CLI_DONE ? check_deployment(s, id, &forces) : status;
    status = status == CLI_DONE ? choose_version(s, id, &old) : status;
    if (status == CLI_DONE) {
        status = deploy_old(s, id, old, current, forces);
    }
    json_decref(old);
    json_decref(current);
    return status;
}

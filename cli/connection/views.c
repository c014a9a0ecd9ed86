/* See views.h. The functions ask Muster's own API first. If the master does not have it,
 * they ask Marathon's API, and convert the answer. */
#include "cli/connection/views.h"
#include "cli/connection/addresses.h"

#include <stdbool.h>
#include <string.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Read a path of Muster's own API. If the master does not serve that path, *out is NULL
 * and the result is CLI_DONE. */
static int get_own(struct cli_session *s, const char *path, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    *out = NULL;
    if (status == CLI_DONE && !cli_reply_has_no_route(&r)) {
        if (cli_reply_is_good(&r)) {
            *out = r.json;
            r.json = NULL;
        } else {
            status = cli_reply_explain(s, &r);
        }
    }
    cli_reply_release(&r);
    return status;
}

/* Convert each item of an answer of Marathon's API. The function releases `answer`. */
static json_t *
convert(json_t *answer, const char *name, json_t *(*row_of)(const json_t *))
{
    json_t *rows = json_array();
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(answer, name), i, one) {
        (void)json_array_append_new(rows, row_of(one));
    }
    json_decref(answer);
    return rows;
}

static json_t *take_member(json_t *answer, const char *name)
{
    json_t *value = json_incref(json_object_get(answer, name));
    json_decref(answer);
    return value != NULL ? value : json_array();
}

static void keep_group(json_t *rows, const char *group)
{
    for (size_t i = json_array_size(rows); i > 0; i--) {
        if (!cli_is_below(cli_text(json_array_get(rows, i - 1), "id"), group)) {
            (void)json_array_remove(rows, i - 1);
        }
    }
}

int cli_view_group(struct cli_session *s, const char *group, json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode(group);
    mu_auto_free char *path = mu_xasprintf("/muster/apps?group=%s", encoded);
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r) &&
        (r.status != 404 || cli_reply_has_no_route(&r))) {
        status = cli_reply_explain(s, &r);
    }
    *out = json_incref(json_object_get(r.json, "apps"));
    cli_reply_release(&r);
    return status;
}

int cli_view_apps(struct cli_session *s, const char *group, json_t **out)
{
    json_t *answer;
    /* Without a query, the command line gets no symptoms. */
    int status = get_own(s, "/muster/apps?group=/", &answer);
    json_t *rows = NULL;
    if (answer != NULL) {
        rows = take_member(answer, "apps");
    } else if (status == CLI_DONE) {
        status = cli_get(s, "/v2/apps?embed=apps.counts&embed=apps.deployments", &answer);
        rows = status == CLI_DONE ? convert(answer, "apps", cli_row_of_app) : NULL;
    }
    if (status == CLI_DONE) {
        /* Always filter by group here, because Marathon cannot do it. */
        if (group != NULL) {
            keep_group(rows, group);
        }
        *out = rows;
    }
    return status;
}

/* The app that the user probably means: "/shop/cart" for "/cart", or a similar id. */
static const char *find_similar(const char *id, const char *const *ids, size_t count)
{
    size_t len = strlen(id);
    for (size_t i = 0; i < count; i++) {
        size_t other = strlen(ids[i]);
        if (len > 1 && other > len && strcmp(ids[i] + other - len, id) == 0) {
            return ids[i];
        }
    }
    return nearest_name(id, ids, count);
}

int cli_refuse_unknown_app(struct cli_session *s, const char *id)
{
    if (s->may_mean_project) {
        s->may_mean_project = false;
        return CLI_NOT_FOUND;
    }
    json_t *rows;
    int status = cli_view_apps(s, NULL, &rows);
    if (status != CLI_DONE) {
        return status;
    }
    size_t count = json_array_size(rows);
    const char **ids = mu_xcalloc(count + 1, sizeof(*ids));
    for (size_t i = 0; i < count; i++) {
        ids[i] = cli_text(json_array_get(rows, i), "id");
    }
    size_t below = 0; /* number of apps below `id`, if it names a group */
    for (size_t i = 0; i < count; i++) {
        below += cli_is_below(ids[i], id);
    }
    const char *nearest = find_similar(id, ids, count);
    bool is_pod = false;
    for (size_t i = 0; i < count && !is_pod; i++) {
        is_pod = strcmp(ids[i], id) == 0;
    }
    /* /v2/apps has answered 404, so an id that is still in the list belongs to a pod.
     * People may also name a group, but these commands need an app. */
    if (is_pod) {
        cli_error(s, "'%s' is a pod, and this command changes only apps.", id);
        cli_hint(s, "To change a pod: muster app create --replace FILE");
    } else if (below > 0) {
        cli_error(s, "'%s' is a group with %zu app%s. 'muster app list %s' shows them.",
                  id, below, below == 1 ? "" : "s", id + 1);
    } else if (nearest != NULL) {
        cli_error(s, "There is no app '%s'. Did you mean '%s'?", id, nearest);
    } else {
        cli_error(s, "There is no app '%s'.", id);
        cli_hint(s, count == 0 ? "There are no apps at all. 'muster run' starts one."
                               : "'muster app list' shows all apps.");
    }
    free(ids);
    json_decref(rows);
    return CLI_NOT_FOUND;
}

int cli_ask_about_app(struct cli_session *s,
                      const char *id,
                      const char *path,
                      struct cli_reply *r)
{
    int status = cli_ask(s, "GET", path, NULL, r);
    if (status == CLI_DONE && r->status == 404) {
        return cli_refuse_unknown_app(s, id);
    }
    return status == CLI_DONE && !cli_reply_is_good(r) ? cli_reply_explain(s, r) : status;
}

/* Read one app from Marathon's API, with the members that `muster app show` prints. */
static int view_marathon_app(struct cli_session *s,
                             const char *id,
                             const char *encoded,
                             json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *path = mu_xasprintf("/v2/apps%s", encoded);
    int status = cli_ask_about_app(s, id, path, &r);
    if (status == CLI_DONE) {
        /* Marathon's answer about one app includes its tasks and its last failure. */
        const json_t *app = json_object_get(r.json, "app");
        json_t *row = cli_row_of_app(app);
        json_t *tasks = convert(json_incref(json_object_get(r.json, "app")), "tasks",
                                cli_row_of_task);
        (void)json_object_set_new(row, "tasks", tasks);
        /* Marathon remembers only the last failure, while Muster's own API lists several.
         * So the row gets a list with one item. */
        json_t *failure = json_object_get(app, "lastTaskFailure");
        if (failure != NULL) {
            json_t *one = json_pack(
                "{s:s, s:s, s:s, s:s}", "task", cli_text(failure, "taskId"), "host",
                cli_text(failure, "host"), "message", cli_text(failure, "message"), "at",
                cli_text(failure, "timestamp"));
            (void)json_object_set_new(row, "failures", json_pack("[o]", one));
        }
        *out = row;
    }
    cli_reply_release(&r);
    return status;
}

/* Add what the app waits for, which Marathon's API has in its launch queue. */
static int add_waiting(struct cli_session *s, const char *id, json_t *row)
{
    json_t *queue;
    int status = cli_get(s, "/v2/queue?embed=waitingFor", &queue);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *waiting = json_array();
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(queue, "queue"), i, one) {
        const char *text = cli_text(one, "waitingFor");
        if (cli_is(json_object_get(one, "app"), "id", id) && text[0] != '\0') {
            (void)json_array_append_new(waiting, json_string(text));
        }
    }
    json_decref(queue);
    (void)json_object_set_new(row, "waiting", waiting);
    return CLI_DONE;
}

int cli_view_app(struct cli_session *s, const char *id, json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s", encoded);
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && cli_reply_is_good(&r)) {
        *out = json_incref(r.json);
    } else if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        /* A 404 has two meanings. In this branch, the master does not serve the path. In
         * the next branch, the app does not exist. */
        json_t *row = NULL;
        status = view_marathon_app(s, id, encoded, &row);
        if (status == CLI_DONE) {
            status = add_waiting(s, id, row);
        }
        if (status == CLI_DONE) {
            *out = json_incref(row);
        }
        json_decref(row);
    } else if (status == CLI_DONE) {
        status =
            r.status == 404 ? cli_refuse_unknown_app(s, id) : cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_view_versions(struct cli_session *s,
                      const char *id,
                      const char *version,
                      json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *text = cli_encode(version != NULL ? version : "");
    mu_auto_free char *path =
        mu_xasprintf("/muster/versions%s?version=%s", encoded, text);
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    *out = NULL;
    if (status == CLI_DONE && cli_reply_is_good(&r)) {
        *out = json_incref(r.json);
    } else if (status == CLI_DONE && !cli_reply_has_no_route(&r)) {
        status = r.status == 404 && version == NULL ? cli_refuse_unknown_app(s, id)
                                                    : cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* Read all pages of the list. *out is NULL if the master has no such path. */
static int get_all_tasks(struct cli_session *s, const char *app, json_t **out)
{
    mu_auto_free char *text = cli_encode(app == NULL ? "" : app);
    json_t *all = NULL;
    /* The master sends at most 1000 tasks at a time. The list can change between two
     * pages. So the loop also ends at an empty page, even if `count` promises more
     * tasks. */
    size_t before;
    json_t *answer;
    do {
        before = json_array_size(all);
        mu_auto_free char *path = mu_xasprintf("/muster/tasks?offset=%zu%s%s", before,
                                               app == NULL ? "" : "&app=", text);
        int status = get_own(s, path, &answer);
        if (answer == NULL) {
            json_decref(all);
            *out = NULL;
            return status;
        }
        size_t count = (size_t)cli_integer(answer, "count");
        json_t *page = take_member(answer, "tasks");
        all = all == NULL ? json_array() : all;
        (void)json_array_extend(all, page);
        json_decref(page);
        if (json_array_size(all) >= count) {
            break;
        }
    } while (json_array_size(all) > before);
    *out = all;
    return CLI_DONE;
}

int cli_view_tasks(struct cli_session *s, const char *app, const char *node, json_t **out)
{
    json_t *rows;
    int status = get_all_tasks(s, app, &rows);
    if (status == CLI_DONE && rows == NULL) {
        json_t *answer;
        status = cli_get(s, "/v2/tasks", &answer);
        rows = status == CLI_DONE ? convert(answer, "tasks", cli_row_of_task) : NULL;
    }
    if (status != CLI_DONE) {
        return status;
    }
    /* Marathon's list has the tasks of all apps. Begin at the end, because removing a row
     * moves the rows after it. */
    for (size_t i = json_array_size(rows); i > 0; i--) {
        const json_t *row = json_array_get(rows, i - 1);
        if ((app != NULL && !cli_is(row, "app", app)) ||
            (node != NULL && !cli_is(row, "host", node) && !cli_is(row, "node", node))) {
            (void)json_array_remove(rows, i - 1);
        }
    }
    *out = rows;
    return CLI_DONE;
}

int cli_view_own(struct cli_session *s, const char *path, json_t **out)
{
    int status = get_own(s, path, out);
    if (status == CLI_DONE && *out == NULL) {
        cli_error(s, "'muster %s' needs a master that has 'muster' in --api.",
                  s->command->name);
        return CLI_FAILED;
    }
    return status;
}

/* ---- answers of Marathon's API ---- */

#define MEGABYTE (1024.0 * 1024.0)

/* Return an approximate status. Marathon does not report whether an instance fails or
 * waits for resources. */
static const char *status_of(const json_t *app)
{
    int64_t wanted = cli_integer(app, "instances");
    /* Check for deployments first, because missing instances are normal during a
     * deployment. */
    if (json_array_size(json_object_get(app, "deployments")) > 0) {
        return "deploying";
    }
    if (wanted == 0) {
        return "suspended";
    }
    if (cli_integer(app, "tasksRunning") < wanted) {
        return "waiting";
    }
    return cli_integer(app, "tasksUnhealthy") > 0 ? "unhealthy" : "running";
}

static void copy(json_t *row, const char *name, const json_t *from, const char *from_name)
{
    json_t *value = json_object_get(from, from_name);
    /* A member that Marathon's answer lacks must stay absent, and not become null. */
    if (value != NULL) {
        (void)json_object_set(row, name, value);
    }
}

json_t *cli_row_of_app(const json_t *app)
{
    double running = cli_number(app, "tasksRunning");
    /* Marathon has the resources of one instance, in megabytes. The row has the resources
     * of all running instances, in bytes. */
    json_t *row = json_pack("{s:s, s:f, s:f}", "status", status_of(app), "cpus",
                            running * cli_number(app, "cpus"), "mem",
                            running * cli_number(app, "mem") * MEGABYTE);
    static const char *const names[][2] = {
        {"id", "id"},
        {"instances", "instances"},
        {"running", "tasksRunning"},
        {"healthy", "tasksHealthy"},
        {"unhealthy", "tasksUnhealthy"},
        {"staged", "tasksStaged"},
        {"labels", "labels"},
        {"cmd", "cmd"},
        {"version", "version"},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        copy(row, names[i][0], app, names[i][1]);
    }
    const json_t *docker = json_object_get(json_object_get(app, "container"), "docker");
    copy(row, "image", docker, "image");
    bool has_checks = json_array_size(json_object_get(app, "healthChecks")) > 0;
    (void)json_object_set_new(row, "has_checks", json_boolean(has_checks));
    json_t *deployments = json_array();
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(app, "deployments"), i, one) {
        (void)json_array_append_new(deployments, json_string(cli_text(one, "id")));
    }
    (void)json_object_set_new(row, "deployments", deployments);
    return row;
}

json_t *cli_row_of_task(const json_t *task)
{
    /* Marathon's API calls an agent a slave. */
    static const char *const names[][2] = {
        {"id", "id"},       {"app", "appId"},   {"node", "slaveId"},
        {"host", "host"},   {"state", "state"}, {"started", "startedAt"},
        {"ports", "ports"},
    };
    json_t *row = json_object();
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        copy(row, names[i][0], task, names[i][1]);
    }
    const json_t *results = json_object_get(task, "healthCheckResults");
    if (json_array_size(results) > 0) {
        /* As in Marathon, every check must succeed. */
        bool is_healthy = true;
        size_t i;
        json_t *one;
        json_array_foreach (results, i, one) {
            is_healthy &= json_is_true(json_object_get(one, "alive"));
        }
        (void)json_object_set_new(row, "healthy", json_boolean(is_healthy));
    }
    return row;
}

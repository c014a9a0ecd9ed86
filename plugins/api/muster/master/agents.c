/* See agents.h. */
#include "master/agents.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "interfaces/entrance.h"
#include "kit/relay_body.h"
#include "master/leader.h"
#include "peers/refusal.h"
#include "requests/answers.h"
#include "requests/task_names.h"
#include "rights/task_place.h"
#include "rights/walls.h"

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    mst_refuse(arg, x, status, "%s%s.",
               status == 409 ? "" : "The agent has not responded: ", text);
}

static const struct plug_relay_end relay_end = {.refused = on_refused};

/* An agent is less trusted than the master, and its answers reach browsers with the
 * origin of the master. So a browser must not run anything in these answers as a web page
 * of the master's origin. The connection ends with the answer, so that an agent cannot
 * answer the next request, too. */
static const char answer_head[] = "Connection: close\r\n"
                                  "Content-Security-Policy: sandbox\r\n"
                                  "X-Content-Type-Options: nosniff\r\n";

void mst_agents_init(struct mst *m)
{
    m->relays.host = m->host;
    m->relays.answer_head = answer_head;
}

static void relay_to_agent(struct mst *m,
                           struct mu_http_exchange *x,
                           const char *agent_id,
                           const char *path,
                           plug_relay_veto_cb veto,
                           const char *body)
{
    struct mu_stream *target;
    struct mu_error err = {.text = "no reason given"};
    /* This address may change until all plugins have started, so mst_agents_init() cannot
     * set it. */
    m->relays.self = m->host->master_address(m->host);
    struct plug_relay *r = plug_relay_begin(&m->relays, x, &relay_end, m);
    plug_relay_set_veto(r, veto);
    plug_relay_set_body(r, body);
    int rc =
        m->core->agent_connect(m->core, agent_id, &plug_relay_target, r, &target, &err);
    if (rc < 0) {
        plug_relay_refuse(r, 503, err.text); /* the client can try again */
    } else {
        plug_relay_send(r, target, path, NULL);
    }
}

void mst_pass_to_agent(struct mst *m,
                       struct mu_http_exchange *x,
                       const char *agent_id,
                       const char *path)
{
    mst_pass_with_veto(m, x, agent_id, path, NULL);
}

void mst_pass_with_veto(struct mst *m,
                        struct mu_http_exchange *x,
                        const char *agent_id,
                        const char *path,
                        plug_relay_veto_cb veto)
{
    relay_to_agent(m, x, agent_id, path, veto, NULL);
}

void mst_pass_with_body(struct mst *m,
                        struct mu_http_exchange *x,
                        const char *agent_id,
                        const char *body,
                        plug_relay_veto_cb veto)
{
    relay_to_agent(m, x, agent_id, NULL, veto, body);
}

/* A buffer that is long enough for all known paths. A longer path is treated as unknown,
 * so it needs the strongest permission. */
struct rest {
    char s[1024];
};

/* Return the decoded path after its first `segments` segments. req->params cannot supply
 * this part, because some routes of these handlers are fixed paths without a {rest...}
 * parameter. */
static struct rest rest_of(const struct mu_http_request *req, size_t segments)
{
    struct rest rest;
    const char *at = plug_relay_path_after(req->path, segments) + 1;
    if (mu_http_decode(at, strlen(at), false, rest.s, sizeof(rest.s)) < 0) {
        rest.s[0] = '\0';
    }
    return rest;
}

/* Decides which requests a user may send to agents through this master.
 *
 * An agent trusts its master and does not know who sent the request. So the master
 * decides here, before it opens a channel. */

/* ---- tasks ---- */

/* An unknown path may be an unusual spelling of a known path, or belong to a newer agent.
 * So it needs the strongest permission. */
static enum mu_action action_of(const char *what)
{
    static const struct {
        const char *what;
        enum mu_action action;
    } known[] = {
        {"usage", MU_ACTION_VIEW_TASKS},        {"output", MU_ACTION_ACCESS_SANDBOXES},
        {"files", MU_ACTION_ACCESS_SANDBOXES},  {"file", MU_ACTION_ACCESS_SANDBOXES},
        {"attach", MU_ACTION_ACCESS_SANDBOXES}, /* see plug_attach_lock() */
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(known[i].what, what) == 0) {
            return known[i].action;
        }
    }
    return MU_ACTION_RUN_IN_CONTAINERS;
}

/* A sandbox may hold copies of the app's files and variables. */
static bool
may_read_file(const struct plug_viewer *v, const char *task_id, const char *query)
{
    struct plug_app_id app;
    char path[8];
    return plug_sees_variables(v, plug_app_of_task(task_id, &app) ? app.s : NULL) ||
           (mu_http_query_get(query, "path", 0, path, sizeof(path)) > 0 &&
            (strcmp(path, "stdout") == 0 || strcmp(path, "stderr") == 0));
}

static bool
may_read_forgotten(const struct plug_viewer *v, const char *task_id, const char *query)
{
    char framework[MU_ID_MAX];
    return mst_may_read_old_run(v, task_id) &&
           (mu_http_query_get(query, "framework", 0, framework, sizeof(framework)) > 0
                ? plug_wall_admits_framework(v, framework)
                : !plug_is_walled(v));
}

/* Decide on a request about one task, and store the task's agent in `out`. `what` is the
 * part of the path after the task id, such as "output" or "exec". */
static enum plug_permission may_ask_task(const struct plug_viewer *v,
                                         const char *query,
                                         const char *task_id,
                                         const char *what,
                                         struct plug_task_place *out)
{
    enum plug_permission p = plug_task_place(v, task_id, action_of(what), out);
    if (p == PLUG_ALLOWED && strcmp(what, "file") == 0 &&
        !may_read_file(v, task_id, query)) {
        return PLUG_FORBIDDEN;
    }
    if (p == PLUG_ALLOWED && plug_entry_needs_root(query) &&
        !plug_may(v, action_of(what), "root")) {
        return PLUG_FORBIDDEN;
    }
    /* The permission does not hold for another framework's sandbox with the same id. */
    char framework[MU_ID_MAX];
    bool is_other =
        mu_http_query_get(query, "framework", 0, framework, sizeof(framework)) > 0 &&
        strcmp(framework, out->framework_id.s) != 0;
    return is_other && !may_read_forgotten(v, task_id, query) ? PLUG_UNKNOWN : p;
}

/* ---- everything else on an agent ---- */

static bool may_with_all(const struct plug_viewer *v, enum mu_action action)
{
    /* Prometheus signs in as a viewer of all apps. */
    bool is_scraper =
        action == MU_ACTION_GET_ENDPOINTS && v->sees_apps && plug_is_walled(v);
    return (v->sees_all || is_scraper) && plug_may(v, action, NULL);
}

/* Return true if the user has all the permissions below for every task of the agent. */
static bool may_everything(const struct plug_viewer *v)
{
    return may_with_all(v, MU_ACTION_RUN_IN_CONTAINERS) &&
           may_with_all(v, MU_ACTION_CHANGE_APPS) &&
           may_with_all(v, MU_ACTION_KEEP_SECRETS) &&
           may_with_all(v, MU_ACTION_ACCESS_SANDBOXES) &&
           may_with_all(v, MU_ACTION_ACCESS_LOGS) &&
           may_with_all(v, MU_ACTION_VIEW_FLAGS) &&
           may_with_all(v, MU_ACTION_GET_ENDPOINTS);
}

/* The agent has an operator API, and executes every call that its master passes on. So
 * the user needs the permissions for all these calls. */
static bool may_operate(const struct plug_viewer *v)
{
    static const enum mu_action actions[] = {
        MU_ACTION_CHANGE,
        MU_ACTION_SET_LOG_LEVEL,
        MU_ACTION_VIEW_CONTAINERS,
        MU_ACTION_LAUNCH_CONTAINERS,
        MU_ACTION_WRITE_TO_CONTAINERS,
        MU_ACTION_READ_CONTAINERS,
        MU_ACTION_KILL_CONTAINERS,
        MU_ACTION_WAIT_FOR_CONTAINERS,
        MU_ACTION_REMOVE_CONTAINERS,
        MU_ACTION_REMOVE_IMAGES,
    };
    bool may = may_everything(v);
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]) && may; i++) {
        may = plug_may(v, actions[i], NULL);
    }
    return may;
}

/* The agent answers with all its tasks. So refuse a user who may see only some tasks. The
 * master filters its own answers, but does not filter those of an agent. */
static bool may_ask(const struct plug_viewer *v, const char *path)
{
    static const struct {
        const char *path;
        enum mu_action action;
    } known[] = {
        {"health", MU_ACTION_OPEN},
        {"version", MU_ACTION_OPEN},
        {"muster/usage", MU_ACTION_VIEW_TASKS},
        {"containers", MU_ACTION_VIEW_TASKS},
        {"monitor/statistics", MU_ACTION_VIEW_TASKS},
        {"state", MU_ACTION_VIEW_FLAGS},
        {"flags", MU_ACTION_VIEW_FLAGS},
        {"files/browse", MU_ACTION_ACCESS_SANDBOXES},
        {"files/read", MU_ACTION_ACCESS_SANDBOXES},
        {"files/download", MU_ACTION_ACCESS_SANDBOXES},
        {"metrics/snapshot", MU_ACTION_GET_ENDPOINTS},
        {"metrics/prometheus", MU_ACTION_GET_ENDPOINTS},
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(known[i].path, path) == 0) {
            /* The /files endpoints also serve the agent's log. */
            bool has_log = known[i].action == MU_ACTION_ACCESS_SANDBOXES;
            return known[i].action == MU_ACTION_OPEN ||
                   (may_with_all(v, known[i].action) &&
                    (!has_log || plug_may(v, MU_ACTION_ACCESS_LOGS, NULL)));
        }
    }
    return may_operate(v);
}

/* Decide on any request to an agent. `path` is the path on the agent, without the leading
 * slash. */
static enum plug_permission may_ask_agent(const struct plug_viewer *v,
                                          const char *agent_id,
                                          const char *path,
                                          const char *query)
{
    static const char tasks[] = "muster/tasks/";
    char task_id[sizeof(struct mu_task_id)];
    const char *task = path + sizeof(tasks) - 1;
    const char *slash =
        strncmp(path, tasks, sizeof(tasks) - 1) == 0 ? strchr(task, '/') : NULL;
    /* The agent also knows tasks that the master has forgotten. Only a user with all
     * permissions may ask about such tasks. */
    if (slash != NULL && may_everything(v)) {
        return PLUG_ALLOWED;
    }
    if (slash != NULL && (size_t)(slash - task) < sizeof(task_id)) {
        struct plug_task_place place;
        (void)snprintf(task_id, sizeof(task_id), "%.*s", (int)(slash - task), task);
        if (strcmp(slash + 1, "output") == 0 && may_read_forgotten(v, task_id, query)) {
            return PLUG_ALLOWED;
        }
        enum plug_permission p = may_ask_task(v, query, task_id, slash + 1, &place);
        return strcmp(place.agent_id, agent_id) == 0 ? p : PLUG_UNKNOWN;
    }
    return may_ask(v, path) ? PLUG_ALLOWED : PLUG_FORBIDDEN;
}

/* ---- tasks ---- */

/* The permission holds for this id only, so the agent gets the whole id. */
static void pass_with_id(struct mst *m,
                         struct mu_http_exchange *x,
                         const char *agent_id,
                         const char *task_id)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    if (strcmp(task_id, req->params[0]) == 0) {
        mst_pass_to_agent(m, x, agent_id, NULL);
        return;
    }
    struct mu_buf path;
    mu_buf_init(&path, strlen(req->path) + 3 * sizeof(struct mu_task_id));
    (void)mu_buf_puts(&path, "/muster/tasks/");
    for (const char *c = task_id; *c != '\0'; c++) {
        bool is_plain = isalnum((unsigned char)*c) || strchr("._-", *c) != NULL;
        (void)mu_buf_printf(&path, is_plain ? "%c" : "%%%02X", (unsigned char)*c);
    }
    (void)mu_buf_puts(&path, plug_relay_path_after(req->path, 3));
    mst_pass_to_agent(m, x, agent_id, mu_buf_str(&path));
    mu_buf_release(&path);
}

static void on_task_found(struct mst *m, struct mu_http_exchange *x, const char *task_id)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct plug_viewer viewer;
    struct plug_task_place place;
    mst_viewer_init(m, req, &viewer);
    struct rest what = rest_of(req, 3);
    switch (may_ask_task(&viewer, req->query, task_id, what.s, &place)) {
    case PLUG_UNKNOWN:
        mst_refuse(m, x, 404,
                   "No task with the id '%.256s' is known. The master remembers only the "
                   "last tasks that have ended.",
                   task_id);
        break;
    case PLUG_FORBIDDEN:
        mst_refuse(m, x, 403, MST_TASK_FORBIDDEN);
        break;
    case PLUG_ALLOWED:
        pass_with_id(m, x, place.agent_id, task_id);
        break;
    }
}

void mst_on_task_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    (void)req;
    if (mst_lead(arg, x, mst_on_task_rest)) {
        mst_find_task(arg, x, mst_on_task_rest, on_task_found);
    }
}

/* ---- nodes ---- */

struct node_search {
    const char *host;
    size_t count;
    struct mu_agent_id id;
};

static void on_agent(void *arg, const void *row)
{
    struct node_search *s = arg;
    const struct mu_agent_row *a = row;
    if (s->host == NULL || strcmp(a->hostname, s->host) == 0) {
        s->count++;
        (void)snprintf(s->id.s, sizeof(s->id.s), "%s", a->id);
    }
}

/* Refuses the request if it names no registered agent. It may name the agent's host,
 * because an id in a file of settings, such as that of Prometheus, becomes outdated. */
static bool find_node(struct mst *m,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req,
                      struct mu_agent_id *out_id)
{
    struct plug_viewer viewer;
    struct node_search s = {0};
    mst_viewer_init(m, req, &viewer);
    if (plug_view(&viewer, MU_Q_AGENTS, req->params[0], on_agent, &s) <= 0) {
        s.host = req->params[0];
        (void)plug_view(&viewer, MU_Q_AGENTS, NULL, on_agent, &s);
    }
    if (s.count == 1) {
        *out_id = s.id;
        return true;
    }
    mst_refuse_as(m, x, 404, PLUG_NO_AGENT,
                  "No agent with the id '%.64s' is registered.%s", req->params[0],
                  s.count > 1 ? " Several have this host name." : "");
    return false;
}

void mst_on_node_reboot(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    struct mu_agent_id id;
    if (mst_lead(arg, x, mst_on_node_reboot) && find_node(arg, x, req, &id)) {
        mst_pass_to_agent(arg, x, id.s, "/muster/reboot");
    }
}

void mst_on_node_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mu_agent_id id;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_node_rest) || !find_node(m, x, req, &id)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    struct rest path = rest_of(req, 4);
    switch (may_ask_agent(&viewer, id.s, path.s, req->query)) {
    case PLUG_UNKNOWN:
        mst_refuse(m, x, 404, "No such task is known on this agent.");
        break;
    case PLUG_FORBIDDEN:
        mst_refuse(m, x, 403,
                   "You may not ask an agent for this, because it could show tasks that "
                   "are hidden from you, or change the agent.");
        break;
    case PLUG_ALLOWED:
        /* /muster/nodes/ID/agent/state becomes /state. */
        mst_pass_to_agent(m, x, id.s, plug_relay_path_after(req->path, 4));
        break;
    }
}

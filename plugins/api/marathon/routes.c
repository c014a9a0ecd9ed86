/* See routes.h.
 *
 * Every pattern is registered for every method with the same handler, on_request(). So
 * all answers have Marathon's headers and bodies, including 404 and 405.
 *
 * A pattern such as "/v2/apps/{id...}" matches any tail, because app ids contain slashes.
 * The pattern's resolver function removes known suffixes ("/tasks", "/versions/T", ...)
 * from the right end of the tail. What remains is the id. This is unambiguous, because no
 * app id may end in one of these suffixes. */
#include "routes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apply/apply.h"
#include "definitions/app_id.h"
#include "endpoints/apps_read.h"
#include "endpoints/apps_write.h"
#include "endpoints/deployments.h"
#include "endpoints/groups_read.h"
#include "endpoints/groups_write.h"
#include "endpoints/info.h"
#include "endpoints/pods.h"
#include "endpoints/queue.h"
#include "endpoints/tasks.h"
#include "endpoints/v1.h"
#include "events/streams.h"
#include "events/subscriptions.h"
#include "kit/alloc.h"
#include "peers/refusal.h"
#include "requests/answer.h"
#include "requests/calls.h"
#include "requests/leader.h"
#include "requests/standby.h"

/* Which master answers a request. */
enum who {
    LEADER, /* only the leader, when it has loaded its state */
    ANY,    /* every master answers for itself */
    BEST,   /* the leader, or this master if no leader is known */
};

struct method {
    const char *name;
    void (*read)(struct mrt_request *rq);
    void (*change)(struct mrt_call *c);
    enum who who;
};

struct resource {
    struct method methods[6]; /* ends with an empty element */
};

typedef const struct resource *(*resolver)(struct mrt_request *rq, const char *tail);

struct pattern {
    const char *text;
    /* The resource, or a function that finds it. Both are NULL for unknown URLs. */
    const struct resource *resource;
    resolver resolve;
    /* The permission that GET needs, and the permission that other methods need. */
    enum mu_action read, change;
};

#define OF_APPS MU_ACTION_VIEW_APPS, MU_ACTION_CHANGE_APPS
#define OF_MASTER MU_ACTION_READ, MU_ACTION_CHANGE

struct mrt_binding {
    struct mrt *m;
    const struct pattern *pattern;
};

/* ---- resources ---- */

/* A handler that only reads will answer at once. A handler that changes something runs as
 * a call, after all earlier changes (requests/calls.h). */
#define READ(name, handler)                                                              \
    {                                                                                    \
        name, handler, NULL, LEADER                                                      \
    }
#define LOCAL(name, handler)                                                             \
    {                                                                                    \
        name, handler, NULL, ANY                                                         \
    }
#define BEST_OF(name, handler)                                                           \
    {                                                                                    \
        name, handler, NULL, BEST                                                        \
    }
#define CHANGE(name, handler)                                                            \
    {                                                                                    \
        name, NULL, handler, LEADER                                                      \
    }

static const struct resource apps = {
    {READ("GET", mrt_apps_list), CHANGE("POST", mrt_apps_create),
     CHANGE("PUT", mrt_apps_put), CHANGE("PATCH", mrt_apps_patch)}};
static const struct resource app = {{READ("GET", mrt_app_get), CHANGE("PUT", mrt_app_put),
                                     CHANGE("PATCH", mrt_app_patch),
                                     CHANGE("DELETE", mrt_app_delete)}};
static const struct resource app_restart = {{CHANGE("POST", mrt_app_restart)}};
static const struct resource app_tasks = {
    {READ("GET", mrt_app_tasks), CHANGE("DELETE", mrt_app_tasks_kill)}};
static const struct resource app_task = {{CHANGE("DELETE", mrt_app_task_kill)}};
static const struct resource app_versions = {
    {READ("GET", mrt_app_versions), CHANGE("POST", mrt_app_versions_add)}};
static const struct resource app_version = {{READ("GET", mrt_app_version)}};
static const struct resource group_star = {{READ("GET", mrt_group_star)}};
static const struct resource group_star_tasks = {{READ("GET", mrt_group_tasks)}};
static const struct resource group = {
    {READ("GET", mrt_group_get), CHANGE("POST", mrt_group_create),
     CHANGE("PUT", mrt_group_put), CHANGE("PATCH", mrt_group_patch),
     CHANGE("DELETE", mrt_group_delete)}};
static const struct resource group_apps = {{READ("GET", mrt_group_apps)}};
static const struct resource group_versions = {{READ("GET", mrt_group_versions)}};
static const struct resource group_version = {
    {READ("GET", mrt_group_version), CHANGE("PUT", mrt_group_put_version)}};
static const struct resource pods = {
    {READ("GET", mrt_pods_list), CHANGE("POST", mrt_pods_create)}};
static const struct resource pods_status = {{READ("GET", mrt_pods_status)}};
static const struct resource pod = {{READ("GET", mrt_pod_get), CHANGE("PUT", mrt_pod_put),
                                     CHANGE("PATCH", mrt_pod_scale),
                                     CHANGE("DELETE", mrt_pod_delete)}};
static const struct resource pod_restart = {{CHANGE("POST", mrt_pod_restart)}};
static const struct resource pod_status = {{READ("GET", mrt_pod_status)}};
static const struct resource pod_versions = {{READ("GET", mrt_pod_versions)}};
static const struct resource pod_version = {{READ("GET", mrt_pod_version)}};
static const struct resource pod_instances = {{CHANGE("DELETE", mrt_pod_instances_kill)}};
static const struct resource pod_instance = {{CHANGE("DELETE", mrt_pod_instance_kill)}};
static const struct resource deployments = {{READ("GET", mrt_deployments_list)}};
static const struct resource deployment = {{CHANGE("DELETE", mrt_deployment_delete)}};
static const struct resource tasks = {{READ("GET", mrt_tasks_list)}};
static const struct resource tasks_delete = {{CHANGE("POST", mrt_tasks_delete)}};
static const struct resource queue = {{READ("GET", mrt_queue_list)}};
static const struct resource queue_delay = {{CHANGE("DELETE", mrt_queue_reset)}};
static const struct resource events = {{READ("GET", mrt_events_stream)}};
static const struct resource info = {{BEST_OF("GET", mrt_info)}};
static const struct resource leadership = {
    {LOCAL("GET", mrt_leader_get), CHANGE("DELETE", mrt_leader_delete)}};
static const struct resource ping = {{LOCAL("GET", mrt_ping)}};
static const struct resource config = {{LOCAL("GET", mrt_config)}};
static const struct resource plugins = {{LOCAL("GET", mrt_plugins)}};
static const struct resource metrics_json = {{LOCAL("GET", mrt_metrics_json)}};
static const struct resource prometheus = {{LOCAL("GET", mrt_metrics_prometheus)}};
static const struct resource subscriptions = {{READ("GET", mrt_subscriptions_list),
                                               CHANGE("POST", mrt_subscribe),
                                               CHANGE("DELETE", mrt_unsubscribe)}};
static const struct resource apply = {{CHANGE("POST", mrt_apply)}};
static const struct resource v1_apps = {{READ("GET", mrt_v1_apps)}};
static const struct resource v1_start = {{CHANGE("POST", mrt_v1_start)}};
static const struct resource v1_stop = {{CHANGE("POST", mrt_v1_stop)}};
static const struct resource v1_scale = {{CHANGE("POST", mrt_v1_scale)}};
static const struct resource v1_search = {{READ("GET", mrt_v1_search)}};
static const struct resource v1_app_tasks = {{READ("GET", mrt_v1_app_tasks)}};
static const struct resource v1_tasks = {{READ("GET", mrt_v1_tasks)}};
static const struct resource v1_endpoints = {{READ("GET", mrt_v1_endpoints)}};

/* ---- resolvers ---- */

/* Move the last segment of id to out. id becomes its parent ("/" at the top). */
static void take_last(char *id, char *out, size_t cap)
{
    char *slash = strrchr(id, '/');
    (void)snprintf(out, cap, "%s", slash + 1);
    slash[slash == id ? 1 : 0] = '\0';
}

/* Return true if the id ends in this segment, with at least one segment before it. */
static bool ends_in(const char *id, const char *segment)
{
    const char *slash = strrchr(id, '/');
    return slash != id && strcmp(slash + 1, segment) == 0;
}

/* Remove the segment from the end of the id. Return false if the id does not end in
 * it. */
static bool drop_last(struct mrt_request *rq, const char *segment)
{
    bool ends = ends_in(rq->id, segment);
    if (ends) {
        *strrchr(rq->id, '/') = '\0';
    }
    return ends;
}

/* Remove a "*" at the end of the id, which stands for all apps of the group. */
static bool drop_star(struct mrt_request *rq)
{
    char *slash = strrchr(rq->id, '/');
    if (strcmp(slash, "/*") != 0) {
        return false;
    }
    slash[slash == rq->id ? 1 : 0] = '\0';
    return true;
}

static const struct resource *resolve_app(struct mrt_request *rq, const char *tail)
{
    if (mrt_app_id_normalise(tail, NULL, rq->id, sizeof(rq->id)) < 0) {
        return NULL;
    }
    /* "/v2/apps/" with a slash at the end means the list, too. */
    if (strcmp(rq->id, "/") == 0) {
        return &apps;
    }
    if (drop_star(rq)) {
        return &group_star;
    }
    if (drop_last(rq, "tasks")) {
        return drop_star(rq) ? &group_star_tasks : &app_tasks;
    }
    if (drop_last(rq, "versions")) {
        return &app_versions;
    }
    if (drop_last(rq, "restart")) {
        return &app_restart;
    }
    /* The last segment may name a task or a version: .../tasks/TASK, .../versions/T. If
     * it does not, it belongs to the app's id. */
    char whole[MU_APP_ID_MAX];
    memcpy(whole, rq->id, sizeof(whole));
    take_last(rq->id, rq->sub, sizeof(rq->sub));
    if (drop_last(rq, "tasks")) {
        return &app_task;
    }
    if (drop_last(rq, "versions")) {
        return &app_version;
    }
    memcpy(rq->id, whole, sizeof(whole));
    return &app;
}

/* Remove the suffix from the end of the id. Unlike in drop_last(), the suffix may be the
 * only segment, because the root group has versions and apps too. */
static bool drop_group_suffix(struct mrt_request *rq, const char *segment)
{
    char *slash = strrchr(rq->id, '/');
    if (strcmp(slash + 1, segment) != 0) {
        return false;
    }
    slash[slash == rq->id ? 1 : 0] = '\0';
    return true;
}

static const struct resource *resolve_group(struct mrt_request *rq, const char *tail)
{
    if (mrt_app_id_normalise(tail, NULL, rq->id, sizeof(rq->id)) < 0) {
        return NULL;
    }
    if (drop_group_suffix(rq, "versions")) {
        return &group_versions;
    }
    /* A group may have the name "apps". So "apps" is a suffix only for GET, which is the
     * only method of the URL that lists a group's apps. */
    if (strcmp(rq->http->method, "GET") == 0 && drop_group_suffix(rq, "apps")) {
        return &group_apps;
    }
    /* The last segment may be a version: .../versions/T. */
    char whole[MU_APP_ID_MAX];
    memcpy(whole, rq->id, sizeof(whole));
    take_last(rq->id, rq->sub, sizeof(rq->sub));
    if (drop_group_suffix(rq, "versions")) {
        return &group_version;
    }
    memcpy(rq->id, whole, sizeof(whole));
    return &group;
}

/* "::" ends the id of a pod in a URL, as in /v2/pods/a/b::versions/T. */
static const struct resource *resolve_pod(struct mrt_request *rq, const char *tail)
{
    static const struct {
        const char *name;
        const struct resource *all, *whole, *element;
    } parts[] = {{"status", &pods_status, &pod_status, NULL},
                 {"restart", NULL, &pod_restart, NULL},
                 {"versions", NULL, &pod_versions, &pod_version},
                 {"instances", NULL, &pod_instances, &pod_instance}};
    char id[MU_APP_ID_MAX];
    const char *colons = strstr(tail, "::");
    int len = (int)(colons == NULL ? strlen(tail) : (size_t)(colons - tail));
    if (snprintf(id, sizeof(id), "%.*s", len, tail) >= (int)sizeof(id) ||
        mrt_app_id_normalise(id, NULL, rq->id, sizeof(rq->id)) < 0) {
        return NULL;
    }
    bool is_all = strcmp(rq->id, "/") == 0;
    if (colons == NULL) {
        return is_all ? &pods : &pod;
    }
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        size_t n = strlen(parts[i].name);
        const char *rest = colons + 2 + n;
        if (strncmp(colons + 2, parts[i].name, n) != 0) {
            continue;
        }
        if (*rest == '\0' || strcmp(rest, "/") == 0) {
            return is_all ? parts[i].all : parts[i].whole;
        }
        if (*rest == '/' && !is_all) {
            (void)snprintf(rq->sub, sizeof(rq->sub), "%s", rest + 1);
            return parts[i].element;
        }
    }
    return NULL;
}

static const struct resource *resolve_deployment(struct mrt_request *rq, const char *tail)
{
    (void)snprintf(rq->sub, sizeof(rq->sub), "%s", tail);
    return &deployment;
}

static const struct resource *resolve_queue(struct mrt_request *rq, const char *tail)
{
    bool fits = mrt_app_id_normalise(tail, NULL, rq->id, sizeof(rq->id)) == 0;
    return fits && drop_last(rq, "delay") ? &queue_delay : NULL;
}

static const struct resource *resolve_v1_app(struct mrt_request *rq, const char *tail)
{
    /* These words appear at the same place in a URL as an app's id. So /v1 cannot address
     * apps with such names. */
    static const struct {
        const char *name;
        const struct resource *resource;
    } words[] = {{"/start", &v1_start},
                 {"/stop", &v1_stop},
                 {"/scale", &v1_scale},
                 {"/search", &v1_search},
                 {"/", &v1_apps}};
    if (mrt_app_id_normalise(tail, NULL, rq->id, sizeof(rq->id)) < 0) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(rq->id, words[i].name) == 0) {
            return words[i].resource;
        }
    }
    return drop_last(rq, "tasks") ? &v1_app_tasks : NULL;
}

static const struct resource *resolve_v1_endpoint(struct mrt_request *rq,
                                                  const char *tail)
{
    return mrt_app_id_normalise(tail, NULL, rq->id, sizeof(rq->id)) == 0 ? &v1_endpoints
                                                                         : NULL;
}

/* The plugin `muster` also has /metrics/prometheus, with more metrics. That plugin's
 * pattern has no placeholder such as {name}, so the host prefers it to the pattern in
 * this file. */
static const struct resource *resolve_metrics(struct mrt_request *rq, const char *tail)
{
    (void)rq;
    return strcmp(tail, "prometheus") == 0 ? &prometheus : NULL;
}

static const struct pattern patterns[] = {
    {"/v2/apps", &apps, NULL, OF_APPS},
    {"/v2/apps/{id...}", NULL, resolve_app, OF_APPS},
    {"/v2/groups", NULL, resolve_group, OF_APPS},
    {"/v2/groups/{id...}", NULL, resolve_group, OF_APPS},
    {"/v2/pods", &pods, NULL, OF_APPS},
    {"/v2/pods/{id...}", NULL, resolve_pod, OF_APPS},
    {"/v2/deployments", &deployments, NULL, OF_APPS},
    {"/v2/deployments/{id}", NULL, resolve_deployment, OF_APPS},
    {"/v2/tasks", &tasks, NULL, OF_APPS},
    {"/v2/tasks/delete", &tasks_delete, NULL, OF_APPS},
    {"/v2/queue", &queue, NULL, OF_APPS},
    {"/v2/queue/{id...}", NULL, resolve_queue, OF_APPS},
    {"/v2/events", &events, NULL, OF_APPS},
    {"/v2/eventSubscriptions", &subscriptions, NULL, OF_MASTER},
    {"/v2/info", &info, NULL, OF_MASTER},
    {"/v2/leader", &leadership, NULL, OF_MASTER},
    {"/v2/plugins", &plugins, NULL, OF_MASTER},
    {"/muster/apply", &apply, NULL, OF_APPS},
    {"/ping", &ping, NULL, MU_ACTION_OPEN, MU_ACTION_CHANGE},
    {"/config", &config, NULL, MU_ACTION_VIEW_FLAGS, MU_ACTION_CHANGE},
    {"/metrics", &metrics_json, NULL, MU_ACTION_GET_ENDPOINTS, MU_ACTION_CHANGE},
    {"/metrics/{name}", NULL, resolve_metrics, MU_ACTION_GET_ENDPOINTS, MU_ACTION_CHANGE},
    {"/v1/apps", &v1_apps, NULL, OF_APPS},
    {"/v1/apps/{id...}", NULL, resolve_v1_app, OF_APPS},
    {"/v1/tasks", &v1_tasks, NULL, OF_APPS},
    {"/v1/endpoints", NULL, resolve_v1_endpoint, OF_APPS},
    {"/v1/endpoints/{id...}", NULL, resolve_v1_endpoint, OF_APPS},
    {"/{rest...}", NULL, NULL, OF_MASTER}, /* everything else: 404 */
};
enum { PATTERN_COUNT = sizeof(patterns) / sizeof(patterns[0]) };

/* The host answers HEAD with the handler of GET. */
static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"};
enum { METHOD_COUNT = sizeof(methods) / sizeof(methods[0]) };

/* ---- one request ---- */

static void write_allow(const struct resource *r, struct mu_buf *out)
{
    for (const struct method *m = r->methods; m->name != NULL; m++) {
        (void)mu_buf_puts(out, m->name);
        (void)mu_buf_puts(out, strcmp(m->name, "GET") == 0 ? ", HEAD, " : ", ");
    }
    (void)mu_buf_puts(out, "OPTIONS");
}

/* Answer OPTIONS with 200, and methods that the resource does not have with 405. */
static void answer_allow(struct mrt_request *rq, const struct resource *r)
{
    struct mu_buf allow, body;
    mu_buf_init(&allow, 256);
    mu_buf_init(&body, 256);
    write_allow(r, &allow);
    const struct mu_http_header header = {"Allow", mu_buf_str(&allow)};
    if (strcmp(rq->http->method, "OPTIONS") == 0) {
        mrt_answer_with(rq->m, rq->x, 200, NULL, NULL, &header, 1);
    } else {
        (void)mu_buf_puts(&body, "{\"message\":\"HTTP 405 Method Not Allowed\"}");
        mrt_answer_with(rq->m, rq->x, 405, MRT_JSON, &body, &header, 1);
    }
    mu_buf_release(&allow);
    mu_buf_release(&body);
}

static const struct method *find_method(const struct resource *r, const char *name)
{
    for (const struct method *m = r->methods; m->name != NULL; m++) {
        if (strcmp(m->name, name) == 0) {
            return m;
        }
    }
    return NULL;
}

/* Return true if this process can answer the request itself. ready is the result of
 * mrt_refresh_leadership(). */
static bool is_answered_here(struct mrt *m, const struct method *method, int ready)
{
    struct mrt_leader leader;
    switch (method->who) {
    case ANY:
        return true;
    case BEST:
        return ready != MU_E_NOT_LEADER || !mrt_find_leader(m, &leader) || leader.is_self;
    case LEADER:
        break;
    }
    return ready == 0;
}

/* Handle a request whose resource is known: answer it here, or hand it to standby.c,
 * which may call this function again later. */
static void dispatch(struct mrt_request *rq)
{
    struct mrt *m = rq->m;
    const struct resource *r = rq->resource;
    int ready = mrt_refresh_leadership(m);
    if (r == NULL) {
        mrt_answer_refusal(m, rq->x, 404, PLUG_NO_ROUTE, "URI not found", rq->http->path);
        return;
    }
    const struct method *method = find_method(r, rq->http->method);
    rq->changes_one_app =
        (r == &app || r == &app_restart) && method != NULL && method->change != NULL;
    ready = mrt_readiness_for(rq, ready);
    if (method == NULL) {
        answer_allow(rq, r);
    } else if (m->stopping) {
        mrt_answer_not_ready(m, rq->x, MU_E_NOT_LEADER);
    } else if (!is_answered_here(m, method, ready) &&
               (m->roles & MU_ROLE_SCHEDULER) == 0) {
        mrt_answer_not_ready(m, rq->x, ready);
    } else if (!is_answered_here(m, method, ready)) {
        rq->is_stream = method->read == mrt_events_stream;
        mrt_standby_take(rq, ready, dispatch);
    } else if (method->change != NULL) {
        mrt_call_begin(rq, method->change);
    } else if (!mrt_refuse_excess(rq)) {
        method->read(rq);
    }
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct mrt_binding *b = arg;
    const char *tail = req->param_count > 0 ? req->params[0] : "";
    struct mrt_request rq = {.m = b->m, .x = x, .http = req};
    plug_viewer_init(&rq.viewer, b->m->host, b->m->core, req);
    rq.resource = b->pattern->resource;
    if (b->pattern->resolve != NULL) {
        rq.resource = b->pattern->resolve(&rq, tail);
    }
    dispatch(&rq);
}

static enum mu_action action_of(const struct pattern *p, const char *method)
{
    /* Browsers use OPTIONS to ask which requests they may send (CORS preflight). They
     * never send credentials with it. */
    return strcmp(method, "OPTIONS") == 0 ? MU_ACTION_OPEN
           : strcmp(method, "GET") == 0   ? p->read
                                          : p->change;
}

static int add_route(struct mrt *m,
                     const char *listener,
                     struct mrt_binding *binding,
                     struct mu_error *err)
{
    int rc = 0;
    for (size_t k = 0; k < METHOD_COUNT && rc >= 0; k++) {
        const struct mu_http_route route = {
            .struct_size = sizeof(route),
            .action = action_of(binding->pattern, methods[k]),
            .listener = listener,
            .method = methods[k],
            .pattern = binding->pattern->text,
            .handler = on_request,
            .arg = binding,
            .is_vital = strcmp(binding->pattern->text, "/ping") == 0,
        };
        rc = m->host->http_serve(m->host, &route, err);
    }
    return rc;
}

int mrt_routes_register(struct mrt *m, struct mu_error *err)
{
    m->bindings = plug_alloc_array(PATTERN_COUNT, sizeof(*m->bindings));
    int rc = 0;
    for (size_t i = 0; i < PATTERN_COUNT && rc >= 0; i++) {
        m->bindings[i] = (struct mrt_binding){m, &patterns[i]};
        rc = add_route(m, "marathon", &m->bindings[i], err);
        /* A master serves the web UI on both of its ports, and a page can only send
         * requests to the port that it was loaded from. So both ports serve the API. A
         * leader without a Marathon port also gets the standbys' requests there. */
        bool is_api =
            strncmp(patterns[i].text, "/v", 2) == 0 || patterns[i].resource == &apply;
        if (rc >= 0 && is_api && (m->roles & MU_ROLE_MASTER) != 0) {
            rc = add_route(m, "master", &m->bindings[i], err);
        }
    }
    return rc < 0 ? rc : 0;
}

void mrt_routes_release(struct mrt *m)
{
    free(m->bindings);
    m->bindings = NULL;
}

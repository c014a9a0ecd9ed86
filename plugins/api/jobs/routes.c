/* See routes.h. */
#include "routes.h"

#include <string.h>

#include "answers.h"
#include "batch/batch.h"
#include "info.h"
#include "kit/alloc.h"
#include "metronome.h"
#include "own.h"

/* How long a request waits for a leader, and then for its jobs. */
enum { JOBS_PATIENCE_MS = 5000 };

struct jap_route {
    const char *method, *pattern;
    void (*handle)(struct jap_request *rq);
    /* Only for routes of info.h. The others have the actions of apps. */
    enum mu_action action;
};

static const struct jap_route job_routes[] = {
    {"GET", "/muster/jobs", jap_own_list, 0},
    {"POST", "/muster/jobs", jap_batch_handle, 0},
    {"GET", "/muster/jobs/{id}", jap_own_get, 0},
    {"PUT", "/muster/jobs/{id}", jap_own_put, 0},
    {"DELETE", "/muster/jobs/{id}", jap_own_delete, 0},
    {"GET", "/muster/jobs/{id}/runs", jap_own_runs, 0},
    {"POST", "/muster/jobs/{id}/runs", jap_own_start, 0},
    {"GET", "/muster/jobs/{id}/runs/{run}", jap_own_run, 0},
    {"POST", "/muster/jobs/{id}/runs/{run}/stop", jap_own_stop, 0},

    {"GET", "/v1/jobs", jap_metronome_list, 0},
    {"POST", "/v1/jobs", jap_metronome_create, 0},
    {"GET", "/v1/jobs/{id}", jap_metronome_get, 0},
    {"PUT", "/v1/jobs/{id}", jap_metronome_update, 0},
    {"DELETE", "/v1/jobs/{id}", jap_metronome_delete, 0},
    {"GET", "/v1/jobs/{id}/schedules", jap_metronome_schedules, 0},
    {"POST", "/v1/jobs/{id}/schedules", jap_metronome_set_schedule, 0},
    {"GET", "/v1/jobs/{id}/schedules/{schedule}", jap_metronome_schedule, 0},
    {"PUT", "/v1/jobs/{id}/schedules/{schedule}", jap_metronome_set_schedule, 0},
    {"DELETE", "/v1/jobs/{id}/schedules/{schedule}", jap_metronome_delete_schedule, 0},
    {"GET", "/v1/jobs/{id}/runs", jap_metronome_runs, 0},
    {"POST", "/v1/jobs/{id}/runs", jap_metronome_start, 0},
    {"GET", "/v1/jobs/{id}/runs/{run}", jap_metronome_run, 0},
    {"POST", "/v1/jobs/{id}/runs/{run}/actions/stop", jap_metronome_stop, 0},
    {"POST", "/v0/scheduled-jobs", jap_metronome_create, 0},
    {"PUT", "/v0/scheduled-jobs/{id}", jap_metronome_replace, 0},
    {"GET", "/v1/queue", jap_metronome_queue, 0},

    {"GET", "/ping", jap_info_ping, MU_ACTION_OPEN},
    {"GET", "/info", jap_info_versions, MU_ACTION_READ},
    {"GET", "/leader", jap_info_leader, MU_ACTION_READ},
    {"GET", "/v1/metrics", jap_info_metrics, MU_ACTION_GET_ENDPOINTS},
};

struct jap_binding {
    struct jap *api;
    const struct jap_route *route;
};

static void on_store_row(void *arg, const void *row)
{
    const struct mu_registry_row *store = row;
    if (store->waiting_for != NULL) {
        (void)mu_buf_printf(arg, " (%.4000s)", store->waiting_for);
    }
}

static void on_probe_row(void *arg, const struct job_row *row)
{
    (void)arg;
    (void)row;
}

/* The master leads, or has led when the request arrived. */
static void begin_here(struct jap_request *rq)
{
    const struct jap *api = rq->api;
    if (api->is_stopping) {
        jap_refuse(rq, 503, "This master is stopping. Try again.");
        return;
    }
    if (api->calls == NULL) {
        jap_refuse(rq, 501,
                   "This %s runs no job scheduler. Start the masters with jobs in "
                   "--frameworks, and ask one of them.",
                   (api->roles & MU_ROLE_MASTER) != 0 ? "master" : "process");
        return;
    }
    int rc = api->calls->job(api->scheduler, "", on_probe_row, NULL);
    if (rc >= 0 || rc == MU_E_NOT_FOUND) {
        rq->handle(rq);
    } else if (rc == MU_E_CORRUPT) {
        /* Clients repeat a request after 503, but only an operator can end this. */
        MU_AUTO_BUF(why, 8192);
        (void)api->core->query(api->core, MU_Q_REGISTRY, "jobs", on_store_row, &why);
        jap_refuse(rq, 500, "The jobs are out of order%s.", mu_buf_str(&why));
    } else if (!jap_repeat(rq)) {
        MU_AUTO_BUF(text, 8192);
        (void)mu_buf_puts(&text, "The leading master has not loaded the jobs yet");
        (void)api->core->query(api->core, MU_Q_REGISTRY, "jobs", on_store_row, &text);
        (void)mu_buf_puts(&text, ". Try again.");
        jap_refuse_code(rq, rc, mu_buf_str(&text));
    }
}

static void
on_job_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *http)
{
    const struct jap_binding *b = arg;
    struct jap *api = b->api;
    bool is_info = b->route->action != MU_ACTION_NONE;
    bool is_alone = api->calls == NULL && (api->roles & MU_ROLE_MASTER) == 0;
    if (!is_info && !is_alone &&
        !plug_to_leader(&api->to_leader, x, on_job_request, arg)) {
        return;
    }
    struct jap_request rq = {
        .api = api,
        .x = x,
        .http = http,
        .is_metronome = b->route->pattern[1] == 'v',
        .id = http->param_count > 0 ? http->params[0] : NULL,
        .sub = http->param_count > 1 ? http->params[1] : NULL,
        .begin = is_info ? b->route->handle : begin_here,
        .handle = b->route->handle,
        .patient_until_ms = api->host->now_ms(api->host) + JOBS_PATIENCE_MS,
    };
    plug_viewer_init(&rq.viewer, api->host, api->core, http);
    rq.begin(&rq);
}

static void
refuse_to_pass(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    jap_refuse(&(struct jap_request){.api = arg, .x = x}, status,
               "The request has not reached a leader: %s.", text);
}

static void write_server_error(int status,
                               const char *text,
                               struct mu_buf *out_body,
                               const char **out_type)
{
    struct mu_jw w;
    (void)status;
    *out_type = "application/json";
    mu_jw_init(&w, out_body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", text);
    mu_jw_object_end(&w);
}

/* Browsers ask with OPTIONS what they may send, and send no credentials with it. */
static void
on_preflight(void *arg, struct mu_http_exchange *x, const struct mu_http_request *http)
{
    (void)http;
    jap_answer_text(&(struct jap_request){.api = arg, .x = x}, "");
}

static int serve_route(struct jap *api,
                       size_t i,
                       const char *pattern,
                       const char *listener,
                       struct mu_error *err)
{
    const struct jap_route *r = &job_routes[i];
    struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = r->action != MU_ACTION_NONE     ? r->action
                  : strcmp(r->method, "GET") == 0 ? MU_ACTION_VIEW_APPS
                                                  : MU_ACTION_CHANGE_APPS,
        .listener = listener,
        .method = r->method,
        .pattern = pattern,
        .handler = on_job_request,
        .arg = &api->bindings[i],
        .is_vital = r->action == MU_ACTION_OPEN,
    };
    int rc = api->host->http_serve(api->host, &route, err);
    /* The rows of one pattern follow each other. */
    if (rc < 0 || api->origins.count == 0 ||
        (i > 0 && strcmp(r[-1].pattern, r->pattern) == 0)) {
        return rc;
    }
    route.action = MU_ACTION_OPEN;
    route.method = "OPTIONS";
    route.handler = on_preflight;
    route.arg = api;
    return api->host->http_serve(api->host, &route, err);
}

/* Metronome's clients write ids with a leading slash, as in /v1/jobs//ID. Each bit of
 * `doubled` stands for one id of the pattern. */
static int
serve_spellings(struct jap *api, size_t i, const char *listener, struct mu_error *err)
{
    const char *plain = job_routes[i].pattern;
    for (unsigned doubled = 0;; doubled++) {
        char pattern[80];
        size_t len = 0;
        unsigned ids = 0;
        for (const char *c = plain; *c != '\0'; c++) {
            if (*c == '{' && plain[1] == 'v' && (doubled >> ids++ & 1) != 0) {
                pattern[len++] = '/';
            }
            pattern[len++] = *c;
        }
        pattern[len] = '\0';
        int rc = serve_route(api, i, pattern, listener, err);
        if (rc < 0 || doubled + 1 == 1u << ids) {
            return rc;
        }
    }
}

static int serve_on(struct jap *api, const char *listener, struct mu_error *err)
{
    bool is_own_port = strcmp(listener, JAP_LISTENER) == 0;
    int rc = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(job_routes) && rc == 0; i++) {
        const struct jap_route *r = &job_routes[i];
        if (is_own_port ? strncmp(r->pattern, "/muster/", strlen("/muster/")) != 0
                        : r->action == MU_ACTION_NONE) {
            rc = serve_spellings(api, i, listener, err);
        }
    }
    return rc;
}

int jap_routes_add(struct jap *api, struct mu_error *err)
{
    api->to_leader = (struct plug_to_leader){.host = api->host,
                                             .core = api->core,
                                             .wait_ms = JOBS_PATIENCE_MS,
                                             .refuse = refuse_to_pass,
                                             .arg = api};
    api->bindings = plug_alloc_array(PLUG_COUNT_OF(job_routes), sizeof(*api->bindings));
    for (size_t i = 0; i < PLUG_COUNT_OF(job_routes); i++) {
        api->bindings[i] = (struct jap_binding){api, &job_routes[i]};
    }
    /* The web page is on both ports of a master, and a leader without Marathon's port
     * gets the requests of the standbys on the other one. */
    int rc = (api->roles & MU_ROLE_MASTER) != 0 ? serve_on(api, "master", err) : 0;
    if (rc == 0 && (api->roles & MU_ROLE_SCHEDULER) != 0) {
        rc = serve_on(api, "marathon", err);
    }
    if (rc == 0 && api->metronome_port >= 0) {
        api->host->http_error_body(api->host, JAP_LISTENER, write_server_error);
        rc = serve_on(api, JAP_LISTENER, err);
    }
    return rc;
}

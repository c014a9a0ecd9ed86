/* The api plugin `services`: the leading master's part in names and traffic. README.md
 * lists its parts. */
#include <strings.h>

#include <muster/plugin.h>

#include "common/alloc.h"
#include "common/list.h"
#include "common/to_leader.h"
#include "leader.h"
#include "report.h"
#include "traefik/config.h"

enum { SERVICES_LEADER_WAIT_MS = 10 * 1000 };

/* A request of Traefik whose answer is being made. Its status is known only at the end.
 */
struct traefik_request {
    struct traefik_request *next;
    struct services *s;
    struct mu_http_exchange *x;
    struct traefik_answer *answer;
    struct mu_timer *timer;
    uint64_t table; /* svl_leader.tables at its beginning */
};

struct services {
    struct svl_leader leader;
    uint32_t roles;
    bool is_watching, is_stopping;
    struct plug_to_leader to_leader;
    struct plug_pieces *answers;
    struct traefik_request *polls;
};

static const char stopping_text[] = "This master is stopping. Try again.";

static const struct mu_flag services_flags[] = {
    {"drain_connections_timeout", MU_FLAG_DURATION, MU_FLAG_GLOBAL_NAME, "30secs", NULL,
     "How long the kill of a task waits for its connections through names and gateways "
     "to end, up to 10mins. The last instance of a service waits at most 5secs. With "
     "0secs, no kill waits."},
    {0},
};

/* ---- routes ---- */

static void
refuse_passage(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    const struct services *s = arg;
    svl_refuse(s->leader.host, x, status, text);
}

static void
on_services(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct services *s = arg;
    if (!plug_to_leader(&s->to_leader, x, on_services, s)) {
        return;
    }
    char view[8];
    if (mu_http_query_get(req->query, "view", 0, view, sizeof(view)) > 0 &&
        strcmp(view, "behind") == 0) {
        svl_report_behind(&s->leader, x);
        return;
    }
    /* A large table that exists anyway, as for Traefik, is shown but not kept longer. */
    bool may_wake = svl_leader_is_worth_waking(&s->leader);
    if (!may_wake && !s->leader.is_open) {
        svl_refuse(
            s->leader.host, x, 404,
            "This cluster has no services. Start an agent with --services or --gateway.");
    } else if (!s->is_stopping && (!may_wake || svl_leader_wake(&s->leader))) {
        svl_report(&s->leader, &s->answers, x, req);
    } else {
        svl_refuse(s->leader.host, x, 503,
                   "The leader has not loaded the apps and tasks. Try again.");
    }
}

/* With out NULL, the answer is dropped. Returns the same as traefik_answer_end(). */
static const char *end_poll(struct traefik_request *r, struct mu_buf *out)
{
    const struct mu_host *host = r->s->leader.host;
    const char *refusal = traefik_answer_end(r->answer, out);
    host->timer_cancel(host, r->timer);
    PLUG_UNLINK(&r->s->polls, r);
    free(r);
    return refusal;
}

static void on_poller_gone(void *arg)
{
    (void)end_poll(arg, NULL); /* there is nobody to refuse */
}

/* `refusal` is NULL if the answer is complete. */
static void answer_poll(struct traefik_request *r, const char *refusal)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"}};
    const struct mu_host *host = r->s->leader.host;
    struct mu_http_exchange *x = r->x;
    struct mu_buf body = {.max = TRAEFIK_CONFIG_MAX};
    host->http_on_close(x, NULL, NULL);
    const char *own = end_poll(r, refusal == NULL ? &body : NULL);
    if (refusal == NULL && own == NULL) {
        host->http_reply(x, 200, headers, 1, body.data, body.len);
    } else {
        svl_refuse(host, x, 503, refusal != NULL ? refusal : own);
    }
    mu_buf_release(&body);
}

static void continue_poll(void *arg)
{
    struct traefik_request *r = arg;
    const struct svl_leader *l = &r->s->leader;
    r->timer = NULL;
    if (l->feed == NULL || l->tables != r->table) {
        answer_poll(r, "This master has ceased to lead. Try again.");
        return;
    }
    while (traefik_answer_step(r->answer)) {
        if (!l->host->has_time(l->host)) {
            r->timer = l->host->timer_start(l->host, 0, continue_poll, r);
            return;
        }
    }
    answer_poll(r, NULL);
}

static void
on_traefik(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct services *s = arg;
    if (!plug_to_leader(&s->to_leader, x, on_traefik, s)) {
        return;
    }
    if (s->is_stopping) {
        svl_refuse(s->leader.host, x, 503, stopping_text);
        return;
    }
    (void)svl_leader_wake(&s->leader); /* the poller counts without the apps too */
    struct traefik_request *r = PLUG_NEW(struct traefik_request);
    *r = (struct traefik_request){.next = s->polls,
                                  .s = s,
                                  .x = x,
                                  .answer = traefik_answer_begin(&s->leader.traefik, req),
                                  .table = s->leader.tables};
    s->polls = r;
    s->leader.host->http_on_close(x, on_poller_gone, r);
    continue_poll(r);
}

static void find_recovered(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_master_row *)row)->recovered;
}

/* A standby passes no feed on: the agent follows the leader by itself. */
static void
on_feed(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "text/plain"}};
    struct services *s = arg;
    const struct mu_core *core = s->leader.core;
    const char *upgrade = mu_http_header_get(req->headers, req->header_count, "Upgrade");
    bool leads = false;
    (void)core->query(core, MU_Q_MASTER, NULL, find_recovered, &leads);
    int status = 503;
    const char *refusal = "This master does not lead.";
    if (upgrade == NULL || strcasecmp(upgrade, SVC_FEED_PROTOCOL) != 0) {
        status = 400;
        refusal = "The feed needs the header Upgrade: " SVC_FEED_PROTOCOL ".";
    } else if (leads && !s->is_stopping) {
        refusal = svl_leader_feed(&s->leader, x);
    }
    if (refusal != NULL) {
        s->leader.host->http_reply(x, status, headers, 1, refusal, strlen(refusal));
    }
}

/* ---- life cycle ---- */

static int services_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    uint64_t drain_ms = mu_flags_duration_ms(values, "drain_connections_timeout");
    if (drain_ms > MU_KILL_HOLD_MAX_MS) {
        return mu_fail(err, MU_E_INVALID,
                       "--drain_connections_timeout: must be at most 10mins");
    }
    struct services *s = PLUG_NEW(struct services);
    s->leader.host = host;
    s->leader.drain_ms = drain_ms;
    *out_instance = s;
    return 0;
}

static void services_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct services *s = instance;
    s->roles = roles;
    s->leader.core = core;
    s->to_leader = (struct plug_to_leader){.host = s->leader.host,
                                           .core = core,
                                           .wait_ms = SERVICES_LEADER_WAIT_MS,
                                           .refuse = refuse_passage,
                                           .arg = s};
    s->is_watching = svl_leader_attach(&s->leader) == 0;
}

static int services_start(void *instance, struct mu_error *err)
{
    static const struct {
        const char *listener, *pattern;
        mu_http_handler_cb handler;
        enum mu_action action;
        uint32_t role;
    } routes[] = {
        {"master", SVC_FEED_PATH, on_feed, MU_ACTION_REGISTER_AGENTS, MU_ROLE_MASTER},
        {"master", "/muster/services", on_services, MU_ACTION_VIEW_APPS, MU_ROLE_MASTER},
        {"master", "/muster/traefik", on_traefik, MU_ACTION_VIEW_APPS, MU_ROLE_MASTER},
        {"marathon", "/muster/traefik", on_traefik, MU_ACTION_VIEW_APPS,
         MU_ROLE_SCHEDULER},
        {"marathon", "/muster/services", on_services, MU_ACTION_VIEW_APPS,
         MU_ROLE_SCHEDULER},
    };
    struct services *s = instance;
    if (!s->is_watching) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "--api: services is a plugin for masters. Remove it here");
    }
    int rc = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(routes) && rc == 0; i++) {
        const struct mu_http_route route = {.struct_size = sizeof(route),
                                            .action = routes[i].action,
                                            .listener = routes[i].listener,
                                            .method = "GET",
                                            .pattern = routes[i].pattern,
                                            .handler = routes[i].handler,
                                            .arg = s};
        if ((s->roles & routes[i].role) != 0) {
            rc = s->leader.host->http_serve(s->leader.host, &route, err);
        }
    }
    return rc;
}

static void services_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct services *s = instance;
    s->is_stopping = true;
    plug_to_leader_stop(&s->to_leader);
    plug_pieces_stop(&s->answers);
    while (s->polls != NULL) {
        answer_poll(s->polls, stopping_text);
    }
    svl_leader_stop(&s->leader);
    (void)s->leader.host->timer_start(s->leader.host, 0, stopped_cb, arg);
}

static void services_destroy(void *instance)
{
    free(instance);
}

static const struct mu_api_ops services_ops = {.struct_size = sizeof(services_ops),
                                               .attach = services_attach};

MU_PLUGIN_DEFINE(api_services) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "services",
    .version = MU_PLUGIN_VERSION,
    .summary = "the table of services for names and gateways, at /muster/services",
    .flags = services_flags,
    .ops = &services_ops,
    .create = services_create,
    .start = services_start,
    .stop = services_stop,
    .destroy = services_destroy,
};

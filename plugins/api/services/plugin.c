/* The api plugin `services`: the leading master's part in names and traffic. README.md
 * has the design. */
#include <strings.h>

#include <muster/network.h>
#include <muster/plugin.h>
#include <muster/problems.h>
#include <muster/visitors.h>

#include "interfaces/attempt_counts.h"
#include "interfaces/connection_counts.h"
#include "interfaces/engine_network.h"
#include "interfaces/gateway_keys.h"
#include "interfaces/isolation.h"
#include "interfaces/maintenance.h"
#include "interfaces/role_check.h"
#include "interfaces/supplies.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/openapi.h"
#include "kit/to_leader.h"
#include "leader.h"
#include "private/answers.h"
#include "private/openings.h"
#include "private/shared.h"
#include "private/why.h"
#include "report.h"
#include "sites.h"
#include "traefik/config.h"
#include "web_ports.h"

#include "api_services_openapi.h" /* NOLINT(include): the build makes it */

enum {
    SERVICES_LEADER_WAIT_MS = 10 * 1000,
    CHECK_MS = 10 * 1000,
    CHECK_POLL_MS = 50,
    NETWORK_BODY_MAX = 64 * 1024 * 1024
};

/* A request that waits for the hosts' answers to a probe. */
struct check_request {
    struct check_request *next;
    struct services *s;
    struct mu_http_exchange *x;
    struct mu_timer *timer;
    uint64_t table, end_ms;
    struct prl_closing *closing; /* NULL: it checks the paths */
};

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
    struct check_request *checks;
};

static const char stopping_text[] = "This master is stopping. Try again.";

static const struct mu_flag services_flags[] = {
    {"drain_connections_timeout", MU_FLAG_DURATION, MU_FLAG_GLOBAL_NAME, "30secs", NULL,
     "How long to wait for a task's connections through service names and gateways to "
     "close before stopping it, up to 10mins. The last instance of a service waits at "
     "most 5secs. 0secs disables connection draining."},
    {"private_network", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "true", NULL,
     "Enable the private network, which is named muster in definitions."},
    {"private_range", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, "10.56.0.0/13", "RANGE",
     "The address range of the private network. Each host gets blocks of 256 addresses. "
     "No network that the hosts use may overlap it. It can change only while no task "
     "uses the private network."},
    {"isolate_groups", MU_FLAG_BOOL, MU_FLAG_GLOBAL_NAME, "false", NULL,
     "Block access from other groups to each Marathon app in the private network, unless "
     "its reachableFrom names them. Compose projects are always closed. The isolation "
     "stays on until a master with "
     "--no-isolate_groups becomes the leader."},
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
    char view[16];
    bool has_view = mu_http_query_get(req->query, "view", 0, view, sizeof(view)) > 0;
    if (has_view && strcmp(view, "behind") == 0) {
        svl_report_behind(&s->leader, x);
        return;
    }
    /* A large table that exists anyway, as for Traefik, is shown but not kept longer. */
    bool may_wake = svl_leader_is_worth_waking(&s->leader);
    if (!may_wake && !s->leader.is_open) {
        svl_refuse(
            s->leader.host, x, 404,
            "This cluster has no services. Start an agent with --services or --gateway.");
    } else if (s->is_stopping || (may_wake && !svl_leader_wake(&s->leader))) {
        svl_refuse(s->leader.host, x, 503,
                   "The leader has not loaded the apps and tasks. Try again.");
    } else if (has_view && strcmp(view, "web-ports") == 0) {
        svl_web_ports_report(&s->leader, x, req);
    } else {
        svl_report(&s->leader, &s->answers, x, req);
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

/* ---- the private network ---- */

/* Returns false if it has answered the request, or passed it on. */
static bool
has_table(struct services *s, struct mu_http_exchange *x, mu_http_handler_cb again)
{
    if (!plug_to_leader(&s->to_leader, x, again, s)) {
        return false;
    }
    bool may_wake = svl_leader_is_worth_waking(&s->leader);
    if (!s->is_stopping && (may_wake ? svl_leader_wake(&s->leader) : s->leader.is_open)) {
        return true;
    }
    svl_refuse(s->leader.host, x, may_wake ? 503 : 404,
               may_wake ? "The leader has not loaded the apps and tasks. Try again."
                        : "This cluster has no private network. Start the agents with "
                          "--services.");
    return false;
}

enum network_answer {
    ANSWER_NETWORK,
    ANSWER_ADVICE,
    ANSWER_OPEN,
    ANSWER_WHY,
    ANSWER_SHARED,
    ANSWER_CHECK,
    ANSWER_CLOSING
};

/* `closing` is only for ANSWER_CLOSING. */
static void answer_network(const struct services *s,
                           struct mu_http_exchange *x,
                           enum network_answer kind,
                           const struct prl_closing *closing)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"}};
    const struct svl_leader *l = &s->leader;
    const struct mu_http_request *req = l->host->http_request_of(x);
    struct plug_viewer viewer;
    plug_viewer_init(&viewer, l->host, l->core, req);
    MU_AUTO_BUF(body, NETWORK_BODY_MAX);
    struct mu_jw w;
    int status = 200;
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    switch (kind) {
    case ANSWER_NETWORK:
        prl_write_network(&l->network, &viewer, &w);
        break;
    case ANSWER_ADVICE:
        prl_write_advice(&l->network, &viewer, &w);
        break;
    case ANSWER_OPEN:
        prl_openings_write(&l->network, &viewer, &w);
        break;
    case ANSWER_WHY:
        status = prl_write_why(&l->catalog, &viewer, req->query, &w);
        break;
    case ANSWER_SHARED:
        status = prl_write_shared(&l->catalog, &viewer, req->query, &w);
        break;
    case ANSWER_CHECK:
        prl_write_check(&l->network, &w);
        break;
    case ANSWER_CLOSING:
        prl_closing_write(&l->network, closing, &w);
        break;
    }
    mu_jw_object_end(&w);
    l->host->http_reply(x, status, headers, 1, body.data, body.len);
}

static void
on_network(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct services *s = arg;
    char view[8];
    int len = mu_http_query_get(req->query, "view", 0, view, sizeof(view));
    bool is_advice = len > 0 && strcmp(view, "advice") == 0;
    if (len == MU_E_NOT_FOUND) {
        if (has_table(s, x, on_network)) {
            answer_network(s, x, ANSWER_NETWORK, NULL);
        }
    } else if (!is_advice && (len <= 0 || strcmp(view, "open") != 0)) {
        svl_refuse(s->leader.host, x, 400, "The parameter view must be advice or open.");
    } else if (plug_to_leader(&s->to_leader, x, on_network, s)) {
        answer_network(s, x, is_advice ? ANSWER_ADVICE : ANSWER_OPEN, NULL);
    }
}

static void
on_why(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    if (has_table(arg, x, on_why)) {
        answer_network(arg, x, ANSWER_WHY, NULL);
    }
}

static void
on_shared(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    if (has_table(arg, x, on_shared)) {
        answer_network(arg, x, ANSWER_SHARED, NULL);
    }
}

static void end_check(void *arg)
{
    struct check_request *r = arg;
    r->s->leader.host->timer_cancel(r->s->leader.host, r->timer);
    PLUG_UNLINK(&r->s->checks, r);
    free(r->closing);
    free(r);
}

static void continue_check(void *arg)
{
    struct check_request *r = arg;
    struct svl_leader *l = &r->s->leader;
    bool is_lost = l->feed == NULL || l->tables != r->table;
    bool is_done =
        !is_lost && (r->closing != NULL ? prl_closing_step(&l->network, r->closing)
                                        : prl_check_is_done(&l->network));
    r->timer = NULL;
    if (!is_lost && !is_done && l->host->now_ms(l->host) < r->end_ms) {
        r->timer = l->host->timer_start(l->host, CHECK_POLL_MS, continue_check, r);
        return;
    }
    l->host->http_on_close(r->x, NULL, NULL);
    if (is_lost) {
        svl_refuse(l->host, r->x, 503, "This master has ceased to lead. Try again.");
    } else if (r->closing == NULL) {
        answer_network(r->s, r->x, ANSWER_CHECK, NULL);
    } else if (is_done) {
        answer_network(r->s, r->x, ANSWER_CLOSING, r->closing);
    } else {
        svl_refuse(l->host, r->x, 500,
                   "The leader cannot read or store the list of open projects. See "
                   "'muster status'.");
    }
    end_check(r);
}

/* Takes `closing`, which may be NULL. */
static void await_hosts(struct services *s,
                        struct mu_http_exchange *x,
                        uint64_t end_ms,
                        struct prl_closing *closing)
{
    struct check_request *r = PLUG_NEW(struct check_request);
    *r = (struct check_request){s->checks, s, x, NULL, s->leader.tables, end_ms, closing};
    s->checks = r;
    s->leader.host->http_on_close(x, end_check, r);
    continue_check(r);
}

static void
on_check(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct services *s = arg;
    const struct mu_host *host = s->leader.host;
    (void)req;
    if (!has_table(s, x, on_check)) {
        return;
    }
    /* Requests that overlap share one probe, so that they cannot flood the hosts. */
    for (const struct check_request *r = s->checks; r != NULL; r = r->next) {
        if (r->closing == NULL && r->table == s->leader.tables) {
            await_hosts(s, x, r->end_ms, NULL);
            return;
        }
    }
    prl_check_begin(&s->leader.network);
    await_hosts(s, x, host->now_ms(host) + CHECK_MS, NULL);
}

static void
on_close(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct services *s = arg;
    const struct mu_host *host = s->leader.host;
    if (!has_table(s, x, on_close)) {
        return;
    }
    struct plug_viewer viewer;
    plug_viewer_init(&viewer, host, s->leader.core, req);
    mu_auto_free struct prl_closing *c = PLUG_NEW(struct prl_closing);
    if (mu_http_query_get(req->query, "project", 0, c->project, sizeof(c->project)) <=
            1 ||
        c->project[0] != '/') {
        svl_refuse(host, x, 400, "The parameter project must be an id, such as /shop.");
    } else if (!plug_may(&viewer, MU_ACTION_CHANGE_APPS, c->project)) {
        svl_refuse(host, x, 403, "You may not change this project.");
    } else {
        prl_closing_begin(&s->leader.network, c);
        await_hosts(s, x, host->now_ms(host) + CHECK_MS, mu_steal(&c));
    }
}

static bool on_obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    struct services *s = instance;
    return !s->is_stopping && svl_leader_obstacle(&s->leader, agent_id, false, text);
}

static bool on_engine_obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    struct services *s = instance;
    return !s->is_stopping && svl_leader_obstacle(&s->leader, agent_id, true, text);
}

static void
on_watch(void *instance, void (*cb)(void *arg, const char *agent_id), void *arg)
{
    struct services *s = instance;
    if (!s->is_stopping) {
        prl_askers_watch(&s->leader.askers, (struct prl_watch){cb, arg});
    }
}

static void note_exposed(void *arg, const void *row)
{
    *(bool *)arg |= ((const struct mu_app_row *)row)->app->exposed_count > 0;
}

/* The leader sleeps while no host routes traffic. The only problem is then an `expose`
 * without a gateway, so other clusters need no table. */
static void tell_of_services(struct services *s, const struct mu_problem_reader *reader)
{
    struct svl_leader *l = &s->leader;
    bool has_exposed = false;
    if (s->is_stopping) {
        return;
    }
    if (l->feed == NULL && svl_leader_is_worth_waking(l)) {
        /* Only a master that leads gets rows. */
        (void)l->core->query(l->core, MU_Q_APPS, NULL, note_exposed, &has_exposed);
        (void)l->core->query(l->core, MU_Q_PODS, NULL, note_exposed, &has_exposed);
    }
    if (has_exposed ? svl_leader_wake(l) : l->is_open) {
        svl_report_problems(l, reader);
    }
}

static void tell_of_blocks(const struct services *s,
                           const struct mu_problem_reader *reader)
{
    static const struct plug_limit blocks = {
        "limit/blocks", "blocks of addresses of the private network",
        "Remove hosts that will not come back, or choose a larger --private_range"};
    size_t used, all;
    prl_blocks_count(&s->leader.network.blocks, &used, &all);
    plug_tell_if_scarce(reader, &blocks, used, all);
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    tell_of_services(instance, reader);
    tell_of_blocks(instance, reader);
    struct mu_strings texts = {0};
    prl_problems(&((const struct services *)instance)->leader.network, &texts);
    for (size_t i = 0; i < texts.count; i++) {
        const struct mu_finding f = {
            .key = "network", .text = texts.v[i], .command = "muster network show"};
        reader->tell(reader->arg, &f, NULL);
    }
    mu_strings_release(&texts);
}

static bool isolates_groups(void *instance)
{
    return ((const struct services *)instance)->leader.network.isolates_groups;
}

static bool bridge_gives_access(void *instance, const char *id)
{
    const struct svl_leader *l = &((const struct services *)instance)->leader;
    return l->feed != NULL && prl_bridge_gives_access(&l->network, id);
}

static void on_listen(void *instance, mu_request_count_cb cb, void *arg)
{
    svl_requests_listen(&((struct services *)instance)->leader.listeners, cb, arg);
}

static void on_listen_to_tcp(void *instance, mu_request_count_cb cb, void *arg)
{
    svl_requests_listen(&((struct services *)instance)->leader.tcp_listeners, cb, arg);
}

static void on_listen_to_attempts(void *instance, mu_request_count_cb cb, void *arg)
{
    svl_requests_listen(&((struct services *)instance)->leader.attempt_listeners, cb,
                        arg);
}

static uint32_t role_result(void *instance, const struct mu_app *app, const char *task_id)
{
    return svl_roles_result(&((const struct services *)instance)->leader.roles, app,
                            task_id);
}

static void
watch_roles(void *instance, void (*cb)(void *arg, const char *app_id), void *arg)
{
    struct svl_roles *roles = &((struct services *)instance)->leader.roles;
    roles->changed = cb;
    roles->arg = arg;
}

/* ---- certificates ---- */

static void each_gateway(void *instance, const char *name, plug_gateway_cb cb, void *arg)
{
    const struct svl_leader *l = &((const struct services *)instance)->leader;
    if (l->feed != NULL) {
        svl_sites_each_gateway(&l->catalog, l->feed, name, cb, arg);
    }
}

static enum plug_site_tls tls_of_site(void *instance, const char *name)
{
    const struct svl_leader *l = &((const struct services *)instance)->leader;
    return svl_sites_tls_of(&l->catalog, l->feed, name);
}

static int open_key(void *instance,
                    const char *agent_id,
                    const char *name,
                    const char *version,
                    struct mu_buf *out,
                    struct mu_error *err)
{
    const struct svl_leader *l = &((const struct services *)instance)->leader;
    return svl_sites_open(&l->catalog, l->feed, agent_id, name, version, out, err);
}

static bool is_visitor_pass(void *instance, const char *text)
{
    const struct svl_leader *l = &((const struct services *)instance)->leader;
    return l->feed != NULL && svl_sites_is_pass(&l->catalog, text);
}

static void listen_to_sites(struct svl_leader *l, mu_cb cb)
{
    void *instance;
    const struct plug_https_calls *https =
        l->host->find_interface(l->host, PLUG_HTTPS_INTERFACE, &instance);
    if (https != NULL) {
        https->listen(instance, cb, l);
    }
}

/* ---- maintenance mode ---- */

static void listen_to_maintenance(struct svl_leader *l, mu_cb cb)
{
    void *instance;
    const struct plug_maintenance_calls *calls =
        l->host->find_interface(l->host, PLUG_MAINTENANCE_INTERFACE, &instance);
    if (calls != NULL) {
        calls->listen(instance, cb, l);
    }
}

/* ---- the feed ---- */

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
    struct prl_range range;
    const char *range_text = mu_flags_string(values, "private_range");
    if (prl_parse_range(range_text != NULL ? range_text : "", &range, err) < 0) {
        return mu_wrap(err, MU_E_INVALID, "--private_range");
    }
    struct services *s = PLUG_NEW(struct services);
    s->leader.network = (struct prl_network){
        .is_enabled = mu_flags_bool(values, "private_network"),
        .isolates_groups = mu_flags_bool(values, "isolate_groups"),
        .has_isolation_flag = mu_flags_is_set(values, "isolate_groups"),
        .flag_range = range};
    s->leader.host = host;
    s->leader.drain_ms = drain_ms;
    *out_instance = s;
    return 0;
}

static void services_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct services *s = instance;
    plug_openapi_add(s->leader.host, "services", openapi_part);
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
        const char *method, *pattern;
        mu_http_handler_cb handler;
    } routes[] = {
        {"GET", SVC_FEED_PATH, on_feed},
        {"GET", "/muster/services", on_services},
        {"GET", "/muster/traefik", on_traefik},
        {"GET", "/muster/network", on_network},
        {"GET", "/muster/network/why", on_why},
        {"GET", "/muster/network/shared", on_shared},
        {"POST", "/muster/network/check", on_check},
        {"POST", "/muster/network/close", on_close},
    };
    struct services *s = instance;
    if (!s->is_watching) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "--api: services is a plugin for masters. Remove it here");
    }
    int rc = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(routes) && rc == 0; i++) {
        bool is_feed = routes[i].handler == on_feed;
        enum mu_action action =
            routes[i].handler == on_close ? MU_ACTION_CHANGE_APPS : MU_ACTION_VIEW_APPS;
        struct mu_http_route route = {.struct_size = sizeof(route),
                                      .action =
                                          is_feed ? MU_ACTION_REGISTER_AGENTS : action,
                                      .listener = "master",
                                      .method = routes[i].method,
                                      .pattern = routes[i].pattern,
                                      .handler = routes[i].handler,
                                      .arg = s};
        if ((s->roles & MU_ROLE_MASTER) != 0) {
            rc = s->leader.host->http_serve(s->leader.host, &route, err);
        }
        route.listener = "marathon";
        if (rc == 0 && !is_feed && (s->roles & MU_ROLE_SCHEDULER) != 0) {
            rc = s->leader.host->http_serve(s->leader.host, &route, err);
        }
    }
    /* This comes last, because `stop` is not called if `start` fails. */
    rc = rc < 0 ? rc : prl_network_start(&s->leader.network, err);
    if (rc == 0) {
        listen_to_sites(&s->leader, svl_leader_sites_changed);
        listen_to_maintenance(&s->leader, svl_leader_maintenance_changed);
    }
    return rc;
}

static void services_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct services *s = instance;
    s->is_stopping = true;
    s->leader.roles.changed = NULL;
    listen_to_sites(&s->leader, NULL);
    listen_to_maintenance(&s->leader, NULL);
    plug_to_leader_stop(&s->to_leader);
    plug_pieces_stop(&s->answers);
    for (struct traefik_request *r = s->polls, *next; r != NULL; r = next) {
        next = r->next;
        answer_poll(r, stopping_text);
    }
    svl_leader_stop(&s->leader);
    for (struct check_request *r = s->checks, *next; r != NULL; r = next) {
        next = r->next;
        s->leader.host->timer_cancel(s->leader.host, r->timer);
        continue_check(r);
    }
    (void)s->leader.host->timer_start(s->leader.host, 0, stopped_cb, arg);
}

static void services_destroy(void *instance)
{
    prl_askers_release(&((struct services *)instance)->leader.askers);
    svl_requests_release(&((struct services *)instance)->leader.listeners);
    svl_requests_release(&((struct services *)instance)->leader.tcp_listeners);
    svl_requests_release(&((struct services *)instance)->leader.attempt_listeners);
    free(instance);
}

static const struct mu_api_ops services_ops = {.struct_size = sizeof(services_ops),
                                               .attach = services_attach};

static const struct mu_request_count_calls count_calls = {sizeof(count_calls), on_listen,
                                                          svl_requests_not_503};
static const struct mu_network_host_calls host_calls = {sizeof(host_calls), on_obstacle,
                                                        on_watch};
static const struct mu_network_host_calls engine_host_calls = {
    sizeof(engine_host_calls), on_engine_obstacle, on_watch};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      each_problem};
static const struct plug_gateway_calls gateway_calls = {sizeof(gateway_calls),
                                                        each_gateway, tls_of_site};
static const struct plug_key_keeper_calls keeper_calls = {sizeof(keeper_calls), open_key};
static const struct mu_visitor_calls visitor_calls = {sizeof(visitor_calls),
                                                      is_visitor_pass};
static const struct plug_isolation_calls isolation_calls = {
    sizeof(isolation_calls), isolates_groups, bridge_gives_access};
static const struct plug_role_calls role_calls = {sizeof(role_calls), role_result,
                                                  watch_roles};
static const struct mu_request_count_calls tcp_calls = {
    sizeof(tcp_calls), on_listen_to_tcp, svl_requests_not_503};
static const struct mu_request_count_calls attempt_calls = {
    sizeof(attempt_calls), on_listen_to_attempts, svl_requests_not_503};
static const struct mu_interface services_interfaces[] = {
    {PLUG_ROLES_INTERFACE, &role_calls},
    {PLUG_ISOLATION_INTERFACE, &isolation_calls},
    {MU_VISITORS_INTERFACE, &visitor_calls},
    {PLUG_GATEWAYS_INTERFACE, &gateway_calls},
    {PLUG_KEY_KEEPER_INTERFACE, &keeper_calls},
    {MU_REQUEST_COUNTS_INTERFACE, &count_calls},
    {PLUG_CONNECTION_COUNTS_INTERFACE, &tcp_calls},
    {PLUG_ATTEMPT_COUNTS_INTERFACE, &attempt_calls},
    {MU_NETWORK_HOSTS_INTERFACE, &host_calls},
    {PLUG_ENGINE_HOSTS_INTERFACE, &engine_host_calls},
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {0}};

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
    .interfaces = services_interfaces,
};

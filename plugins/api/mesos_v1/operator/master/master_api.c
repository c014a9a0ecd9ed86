/* See master_api.h. */
#include "operator/master/master_api.h"

#include <errno.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "frameworks/framework_server.h"
#include "kit/pieces.h"
#include "mesos/http/request.h"
#include "mesos/master.pb-c.h"
#include "mesos/operator/order_read.h"
#include "operator/common_calls.h"
#include "operator/master/dashboard_metrics.h"
#include "operator/master/reads.h"
#include "operator/master/state_text.h"
#include "operator/master/subscribers.h"

#define ANSWER_MAX ((size_t)1024 * 1024 * 1024)

struct master_api {
    const struct mu_master *master;
    struct framework_server *frameworks;
    struct operator_api *api;
    struct subscribers *subscribers;
    struct plug_pieces *long_answers; /* the answers that are being sent in pieces */
};

static bool gate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct master_api *m = arg;
    return m->master->gate(m->master, x, req);
}

static bool leads(void *arg)
{
    const struct master_api *m = arg;
    return m->master->may_act(m->master);
}

#define TYPE(name) MESOS__V1__MASTER__CALL__TYPE__##name

static int http_status(int status)
{
    switch (status) {
    case MU_E_INVALID:
    case MU_E_LIMIT:
        return 400;
    case -EACCES:
        return 403;
    case MU_E_NOT_FOUND:
        return 404;
    case MU_E_CONFLICT:
        return 409;
    case MU_E_UNSUPPORTED:
        return 501;
    case MU_E_UNAVAILABLE:
        return 503;
    default: /* for example, the leadership has ended before the answer */
        return 500;
    }
}

static void on_answer(void *arg, int status, const char *text)
{
    struct operator_call *c = arg;
    if (status < 0) {
        operator_call_refuse(c, http_status(status), text);
        return;
    }
    /* As in Mesos, answer an operation with 202, because it is sent on to the agent and
     * may still fail there. */
    const Mesos__V1__Master__Call *call = (const Mesos__V1__Master__Call *)c->message;
    bool is_operation =
        call->type == TYPE(RESERVE_RESOURCES) ||
        call->type == TYPE(UNRESERVE_RESOURCES) || call->type == TYPE(CREATE_VOLUMES) ||
        call->type == TYPE(DESTROY_VOLUMES) || call->type == TYPE(GROW_VOLUME) ||
        call->type == TYPE(SHRINK_VOLUME);
    operator_call_done(c, is_operation ? 202 : 200);
}

/* A call that changes the cluster becomes an order for the master's state machine, which
 * also checks the caller's permission. */
static void master_write(const struct mu_master *master, struct operator_call *c)
{
    struct mu_order order;
    struct mu_error err;
    int status =
        mesos_order_read((const Mesos__V1__Master__Call *)c->message, &order, &err);
    if (status < 0) {
        operator_call_refuse(c, http_status(status), err.text);
        return;
    }
    order.principal = c->principal != NULL ? mu_xstrdup(c->principal) : NULL;
    master->order(master, &order, on_answer, c);
    mu_order_release(&order);
}

/* These functions need only the master. DEFINE_RUN creates a wrapper run_<name>() for
 * each of them, for the table of calls. */
#define WITH_MASTER(X)                                                                   \
    X(master_read_operations)                                                            \
    X(master_read_roles)                                                                 \
    X(master_read_master)                                                                \
    X(master_read_weights)                                                               \
    X(master_read_quota)                                                                 \
    X(master_read_schedule)                                                              \
    X(master_read_machines)                                                              \
    X(master_write)
#define DEFINE_RUN(function)                                                             \
    static void run_##function(void *arg, struct operator_call *c)                       \
    {                                                                                    \
        const struct master_api *m = arg;                                                \
        function(m->master, c);                                                          \
    }
WITH_MASTER(DEFINE_RUN)
#undef DEFINE_RUN

static void on_subscribe(void *arg, struct operator_call *c)
{
    const struct master_api *m = arg;
    subscribers_add(m->subscribers, c);
}

struct long_answer {
    struct plug_pieces pieces;
    struct state_text *text;
};

static int write_some(struct plug_pieces *p)
{
    return state_text_next(((struct long_answer *)p)->text, &p->out);
}

static void destroy_answer(struct plug_pieces *p)
{
    state_text_destroy(((struct long_answer *)p)->text);
    plug_pieces_release(p);
    free(p);
}

/* GET_STATE, and the calls for its sections. */
static void on_get_state(void *arg, struct operator_call *c)
{
    struct master_api *m = arg;
    struct long_answer *a = MU_NEW(struct long_answer);
    struct plug_pieces *p = &a->pieces;
    a->text = state_text_create(m->master, c->principal, c->type, c->wants_protobuf);
    plug_pieces_init(p, c->host, c->exchange, ANSWER_MAX);
    p->write = write_some;
    p->destroy = destroy_answer;
    int rc = plug_pieces_fill(p);
    if (rc == 1 && c->exchange != NULL) {
        const struct mu_http_header type = {
            "Content-Type", c->wants_protobuf ? MESOS_PROTOBUF_TYPE : MESOS_JSON_TYPE};
        (void)operator_call_take(c); /* p has the exchange */
        plug_pieces_send(p, &m->long_answers, &type, 1);
        return;
    }
    while (rc == 1) { /* a plugin gets its answer in one piece */
        rc = write_some(p);
    }
    p->out.overflow |= rc < 0;
    operator_call_reply(c, &p->out);
    destroy_answer(p);
}

/* Most calls have MU_ACTION_OPEN, so no permission is checked before they run. Their
 * answers leave out what the caller may not see. For calls that change the cluster, the
 * master's state machine checks the permission. */
static const struct operator_entry entries[] = {
    {"SUBSCRIBE", MU_ACTION_OPEN, on_subscribe},
    {"GET_STATE", MU_ACTION_OPEN, on_get_state},
    {"GET_AGENTS", MU_ACTION_OPEN, on_get_state},
    {"GET_FRAMEWORKS", MU_ACTION_OPEN, on_get_state},
    {"GET_EXECUTORS", MU_ACTION_OPEN, on_get_state},
    {"GET_TASKS", MU_ACTION_OPEN, on_get_state},
    {"GET_OPERATIONS", MU_ACTION_OPEN, run_master_read_operations},
    {"GET_ROLES", MU_ACTION_OPEN, run_master_read_roles},
    {"GET_MASTER", MU_ACTION_OPEN, run_master_read_master},
    {"GET_WEIGHTS", MU_ACTION_OPEN, run_master_read_weights},
    {"GET_QUOTA", MU_ACTION_OPEN, run_master_read_quota},
    {"GET_MAINTENANCE_SCHEDULE", MU_ACTION_VIEW_MAINTENANCE, run_master_read_schedule},
    {"GET_MAINTENANCE_STATUS", MU_ACTION_VIEW_MACHINES, run_master_read_machines},
    {"UPDATE_WEIGHTS", MU_ACTION_OPEN, run_master_write},
    {"RESERVE_RESOURCES", MU_ACTION_OPEN, run_master_write},
    {"UNRESERVE_RESOURCES", MU_ACTION_OPEN, run_master_write},
    {"CREATE_VOLUMES", MU_ACTION_OPEN, run_master_write},
    {"DESTROY_VOLUMES", MU_ACTION_OPEN, run_master_write},
    {"GROW_VOLUME", MU_ACTION_OPEN, run_master_write},
    {"SHRINK_VOLUME", MU_ACTION_OPEN, run_master_write},
    {"UPDATE_MAINTENANCE_SCHEDULE", MU_ACTION_OPEN, run_master_write},
    {"START_MAINTENANCE", MU_ACTION_OPEN, run_master_write},
    {"STOP_MAINTENANCE", MU_ACTION_OPEN, run_master_write},
    {"SET_QUOTA", MU_ACTION_OPEN, run_master_write},
    {"REMOVE_QUOTA", MU_ACTION_OPEN, run_master_write},
    {"UPDATE_QUOTA", MU_ACTION_OPEN, run_master_write},
    {"TEARDOWN", MU_ACTION_OPEN, run_master_write},
    {"MARK_AGENT_GONE", MU_ACTION_OPEN, run_master_write},
    {"DRAIN_AGENT", MU_ACTION_OPEN, run_master_write},
    {"DEACTIVATE_AGENT", MU_ACTION_OPEN, run_master_write},
    {"REACTIVATE_AGENT", MU_ACTION_OPEN, run_master_write},
};

struct master_api *master_api_create(const struct mu_master *master,
                                     struct operator_common *common)
{
    const struct mu_host *host = master->core->host;
    int64_t max =
        mu_flags_int(master->core->flags, "max_operator_event_stream_subscribers");
    struct master_api *m = MU_NEW(struct master_api);
    m->master = master;
    m->frameworks = framework_server_create(master);
    m->subscribers = subscribers_create(master, (size_t)max);
    const struct operator_api_config cfg = {
        .host = host,
        .role = MU_ROLE_MASTER,
        .listener = "master",
        .prefix = "/master",
        .name = "master::Call",
        .call = &mesos__v1__master__call__descriptor,
        .response = &mesos__v1__master__response__descriptor,
        .entries = entries,
        .entry_count = MU_COUNT_OF(entries),
        .gate = gate,
        .may_answer = leads,
        .arg = m,
        .common = common,
    };
    m->api = operator_api_create(&cfg);
    return m;
}

int master_api_start(void *arg, struct mu_error *err)
{
    const struct master_api *m = arg;
    int status = framework_server_start(m->frameworks, err);
    return status < 0 ? status : operator_api_start(m->api, err);
}

bool master_api_send(void *arg, uint64_t link, struct mu_msg *msg)
{
    return framework_server_send(((struct master_api *)arg)->frameworks, link, msg);
}

void master_api_close(void *arg, uint64_t link)
{
    framework_server_close(((struct master_api *)arg)->frameworks, link);
}

void master_api_changed(void *arg, enum mu_master_change change)
{
    const struct master_api *m = arg;
    if (change == MU_MASTER_STANDING_BY) {
        framework_server_close_all(m->frameworks);
        subscribers_end_all(m->subscribers);
    }
}

void master_api_news(void *arg, const struct master_news *news)
{
    subscribers_tell(((struct master_api *)arg)->subscribers, news);
}

void master_api_call(struct master_api *m,
                     const char *principal,
                     const char *json,
                     size_t len,
                     mu_operator_cb cb,
                     void *arg)
{
    operator_api_call(m->api, principal, json, len, cb, arg);
}

void master_api_metrics(void *arg, mu_metric_cb cb, void *cb_arg)
{
    const struct master_api *m = arg;
    cb(cb_arg, "master/operator_event_stream_subscribers",
       (double)subscribers_count(m->subscribers));
    dashboard_metrics_report(m->master->core, cb, cb_arg);
}

void master_api_stop(struct master_api *m)
{
    if (m != NULL) {
        plug_pieces_stop(&m->long_answers);
        operator_api_stop(m->api);
    }
}

void master_api_destroy(void *arg)
{
    struct master_api *m = arg;
    subscribers_destroy(m->subscribers);
    operator_api_destroy(m->api);
    framework_server_destroy(m->frameworks);
    free(m);
}

/* See master_api.h. */
#include "operator/master/master_api.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "master/driver/master_driver.h"
#include "mesos/master.pb-c.h"
#include "operator/master/reads.h"
#include "operator/master/settings.h"
#include "operator/master/subscribers.h"
#include "operator/master/task_answers.h"
#include "operator/master/writes.h"

struct master_api {
    struct master_driver *driver;
    struct operator_api *api;
    struct subscribers *subscribers;
    struct plug_pieces *long_answers; /* the answers that are being sent in pieces */
};

static bool gate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct master_api *m = arg;
    return master_driver_gate(m->driver, x, req);
}

static bool leads(void *arg)
{
    const struct master_api *m = arg;
    return master_driver_may_act(m->driver);
}

/* These functions need only the driver. DEFINE_RUN creates a wrapper run_<name>() for
 * each of them, for the table of calls. */
#define WITH_DRIVER(X)                                                                   \
    X(master_read_agents)                                                                \
    X(master_read_frameworks)                                                            \
    X(master_read_executors)                                                             \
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
        function(m->driver, c);                                                          \
    }
WITH_DRIVER(DEFINE_RUN)
#undef DEFINE_RUN

static void on_subscribe(void *arg, struct operator_call *c)
{
    const struct master_api *m = arg;
    subscribers_add(m->subscribers, c);
}

static void on_get_tasks(void *arg, struct operator_call *c)
{
    struct master_api *m = arg;
    master_answer_tasks(m->driver, &m->long_answers, c);
}

static void on_get_state(void *arg, struct operator_call *c)
{
    struct master_api *m = arg;
    master_answer_state(m->driver, &m->long_answers, c);
}

/* Most calls have MU_ACTION_OPEN, so no permission is checked before they run. Their
 * answers leave out what the caller may not see. For calls that change the cluster, the
 * master's state machine checks the permission. */
static const struct operator_entry entries[] = {
    {"SUBSCRIBE", MU_ACTION_OPEN, on_subscribe},
    {"GET_STATE", MU_ACTION_OPEN, on_get_state},
    {"GET_AGENTS", MU_ACTION_OPEN, run_master_read_agents},
    {"GET_FRAMEWORKS", MU_ACTION_OPEN, run_master_read_frameworks},
    {"GET_EXECUTORS", MU_ACTION_OPEN, run_master_read_executors},
    {"GET_TASKS", MU_ACTION_OPEN, on_get_tasks},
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

struct master_api *master_api_create(const struct mu_host *host,
                                     struct master_driver *driver,
                                     size_t max_subscribers,
                                     struct operator_common *common)
{
    struct master_api *m = MU_NEW(struct master_api);
    m->driver = driver;
    m->subscribers = subscribers_create(host, driver, max_subscribers);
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

int master_api_start(struct master_api *m, struct mu_error *err)
{
    return operator_api_start(m->api, err);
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

size_t master_api_subscribers(const struct master_api *m)
{
    return subscribers_count(m->subscribers);
}

void master_api_stop(struct master_api *m)
{
    if (m != NULL) {
        plug_pieces_stop(&m->long_answers);
        operator_api_stop(m->api);
    }
}

void master_api_destroy(struct master_api *m)
{
    if (m != NULL) {
        subscribers_destroy(m->subscribers);
        operator_api_destroy(m->api);
        free(m);
    }
}

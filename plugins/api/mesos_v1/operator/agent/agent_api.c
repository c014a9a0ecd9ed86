/* See agent_api.h. */
#include "operator/agent/agent_api.h"

#include <stdlib.h>

#include "agent/driver/agent_driver.h"
#include "base/alloc.h"
#include "mesos/agent.pb-c.h"
#include "operator/agent/agent_calls.h"
#include "operator/agent/container_list.h"
#include "operator/agent/containers.h"
#include "operator/agent/images.h"
#include "operator/agent/nested.h"
#include "operator/agent/process_input.h"
#include "operator/agent/reads.h"

struct agent_api {
    struct agent_calls calls;
    struct operator_api *api;
};

/* Most calls have MU_ACTION_OPEN, so no permission is checked before they run. Their
 * answers leave out what the caller may not see, and the calls about containers check the
 * permission themselves. */
static const struct operator_entry entries[] = {
    {.type = "GET_STATE", .action = MU_ACTION_OPEN, .run = reads_state},
    {.type = "GET_TASKS", .action = MU_ACTION_OPEN, .run = reads_tasks},
    {.type = "GET_EXECUTORS", .action = MU_ACTION_OPEN, .run = reads_executors},
    {.type = "GET_FRAMEWORKS", .action = MU_ACTION_OPEN, .run = reads_frameworks},
    {.type = "GET_AGENT", .action = MU_ACTION_READ, .run = reads_agent},
    {.type = "GET_OPERATIONS", .action = MU_ACTION_READ, .run = reads_operations},
    {.type = "GET_RESOURCE_PROVIDERS", .action = MU_ACTION_READ, .run = reads_providers},
    {.type = "GET_CONTAINERS", .action = MU_ACTION_OPEN, .run = containers_list},
    {.type = "LAUNCH_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_launch},
    {.type = "LAUNCH_NESTED_CONTAINER",
     .action = MU_ACTION_OPEN,
     .run = containers_launch},
    {.type = "WAIT_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_wait},
    {.type = "WAIT_NESTED_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_wait},
    {.type = "KILL_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_kill},
    {.type = "KILL_NESTED_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_kill},
    {.type = "REMOVE_CONTAINER", .action = MU_ACTION_OPEN, .run = containers_remove},
    {.type = "REMOVE_NESTED_CONTAINER",
     .action = MU_ACTION_OPEN,
     .run = containers_remove},
    {.type = "LAUNCH_NESTED_CONTAINER_SESSION",
     .action = MU_ACTION_OPEN,
     .run = containers_session},
    {.type = "ATTACH_CONTAINER_OUTPUT",
     .action = MU_ACTION_OPEN,
     .run = containers_output},
    {.type = "PRUNE_IMAGES", .action = MU_ACTION_REMOVE_IMAGES, .run = images_prune},
};
static const char *const streams[] = {"LAUNCH_NESTED_CONTAINER_SESSION",
                                      "ATTACH_CONTAINER_OUTPUT", NULL};
static const char *const with_defaults[] = {"GET_CONTAINERS", "PRUNE_IMAGES", NULL};

struct agent_api *agent_api_create(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct agent_driver *driver,
                                   struct operator_common *common)
{
    struct agent_api *a = MU_NEW(struct agent_api);
    a->calls = (struct agent_calls){.host = host, .core = core, .driver = driver};
    mu_list_init(&a->calls.removals);
    const struct operator_api_config cfg = {
        .host = host,
        .role = MU_ROLE_AGENT,
        .listener = "agent",
        .prefix = "/slave(1)",
        .name = "agent::Call",
        .call = &mesos__v1__agent__call__descriptor,
        .response = &mesos__v1__agent__response__descriptor,
        .entries = entries,
        .entry_count = MU_COUNT_OF(entries),
        .records = process_input_begin,
        .streams = streams,
        .with_defaults = with_defaults,
        .arg = &a->calls,
        .common = common,
    };
    a->api = operator_api_create(&cfg);
    return a;
}

int agent_api_start(struct agent_api *a, struct mu_error *err)
{
    return operator_api_start(a->api, err);
}

void agent_api_call(struct agent_api *a,
                    const char *principal,
                    const char *json,
                    size_t len,
                    mu_operator_cb cb,
                    void *arg)
{
    operator_api_call(a->api, principal, json, len, cb, arg);
}

void agent_api_stop(struct agent_api *a)
{
    if (a != NULL) {
        /* The nested containers end first, so that all calls that wait for them get an
         * answer. */
        nested_stop(agent_driver_nested(a->calls.driver));
        images_stop(&a->calls);
        operator_api_stop(a->api);
    }
}

void agent_api_destroy(struct agent_api *a)
{
    if (a != NULL) {
        operator_api_destroy(a->api);
        free(a);
    }
}

/* See from_marathon.h. */
#include "cli/connection/from_marathon.h"

#include <stdbool.h>

#include "cli/fields.h"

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

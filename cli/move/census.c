/* See census.h. */
#include "cli/move/census.h"

#include <string.h>

#include "cli/collection.h"
#include "cli/fields.h"

static size_t size_of(const json_t *object, const char *name)
{
    return json_array_size(json_object_get(object, name));
}

/* ---- apps ---- */

static bool is_healthy(const json_t *app, const json_t *task)
{
    /* healthCheckResults has no entry for a check without a result. So count the entries,
     * and compare their number with the number of checks. */
    size_t alive = 0;
    size_t i;
    json_t *result;
    json_array_foreach (json_object_get(task, "healthCheckResults"), i, result) {
        if (!json_is_true(json_object_get(result, "alive"))) {
            return false;
        }
        alive++;
    }
    return alive >= size_of(app, "healthChecks");
}

static bool is_ready(const json_t *app, const json_t *task)
{
    /* Readiness checks run only during a deployment, which ends when all have
     * succeeded. */
    if (size_of(app, "deployments") == 0) {
        return true;
    }
    size_t ready = 0;
    size_t i;
    json_t *result;
    json_array_foreach (json_object_get(app, "readinessCheckResults"), i, result) {
        ready += cli_is(result, "taskId", cli_text(task, "id")) &&
                 json_is_true(json_object_get(result, "ready"));
    }
    return ready >= size_of(app, "readinessChecks");
}

static void count_task(struct cli_census *c, const json_t *app, const json_t *task)
{
    const char *state = cli_text(task, "state");
    /* The tasks of an old Marathon have no state. */
    if (state[0] == '\0') {
        state = cli_text(task, "startedAt")[0] != '\0' ? "TASK_RUNNING" : "TASK_STAGING";
    }
    bool runs = strcmp(state, "TASK_RUNNING") == 0;
    if (runs && is_healthy(app, task) && is_ready(app, task)) {
        (void)json_array_append_new(c->up, json_string(cli_text(task, "id")));
    } else if (runs || strcmp(state, "TASK_STAGING") == 0 ||
               strcmp(state, "TASK_STARTING") == 0) {
        c->side.not_up++;
    } else if (strcmp(state, "TASK_KILLING") != 0) {
        return; /* the task has ended, or its host is unreachable */
    }
    c->side.active++;
}

static void read_app(const json_t *app, struct cli_census *c)
{
    const json_t *versions = json_object_get(app, "versionInfo");
    c->side.instances = cli_integer(app, "instances");
    c->config = json_string(cli_text(versions, "lastConfigChangeAt"));
    size_t i;
    json_t *task;
    json_array_foreach (json_object_get(app, "tasks"), i, task) {
        count_task(c, app, task);
    }
}

/* ---- pods ---- */

static bool are_containers_healthy(const json_t *pod, const json_t *instance)
{
    size_t i;
    json_t *wanted;
    json_array_foreach (json_object_get(pod, "containers"), i, wanted) {
        const json_t *container = cli_find(json_object_get(instance, "containers"),
                                           "name", cli_text(wanted, "name"));
        const json_t *health =
            cli_find(json_object_get(container, "conditions"), "name", "healthy");
        if (json_is_object(json_object_get(wanted, "healthCheck")) &&
            !cli_is(health, "value", "true")) {
            return false;
        }
    }
    return true;
}

static void read_pod(const json_t *status, const json_t *pod, struct cli_census *c)
{
    c->side.instances = cli_collection_instances(pod);
    c->config = json_deep_copy(pod);
    (void)json_object_del(c->config, "scaling");
    (void)json_object_del(c->config, "version");
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(status, "instances"), i, one) {
        if (cli_is(one, "status", "TERMINAL")) {
            continue;
        }
        c->side.active++;
        if (cli_is(one, "status", "STABLE") && are_containers_healthy(pod, one)) {
            /* An instance keeps its id when it starts again, but the time changes. */
            (void)json_array_append_new(
                c->up,
                json_sprintf("%s %s", cli_text(one, "id"), cli_text(one, "statusSince")));
        } else {
            c->side.not_up++;
        }
    }
}

/* ---- both ---- */

bool cli_census_read(const json_t *answer, struct cli_census *out)
{
    *out = (struct cli_census){.up = json_array()};
    const json_t *app = json_object_get(answer, "app");
    const json_t *pod = json_object_get(answer, "spec");
    if (json_is_integer(json_object_get(app, "instances"))) {
        read_app(app, out);
    } else if (json_is_object(pod)) {
        read_pod(answer, pod, out);
    }
    out->side.up = (int64_t)json_array_size(out->up);
    return out->config != NULL;
}

void cli_census_release(struct cli_census *c)
{
    json_decref(c->up);
    json_decref(c->config);
    *c = (struct cli_census){0};
}

int64_t cli_census_settled(const struct cli_census *c,
                           json_t **since,
                           uint64_t now_ms,
                           uint64_t settle_ms)
{
    /* The new object lacks the instances that are not up, so their settle time restarts
     * when they come up again. */
    json_t *next = json_object();
    int64_t count = 0;
    size_t i;
    json_t *name;
    json_array_foreach (c->up, i, name) {
        const json_t *known = json_object_get(*since, json_string_value(name));
        uint64_t since_ms = known != NULL ? (uint64_t)json_integer_value(known) : now_ms;
        (void)json_object_set_new(next, json_string_value(name),
                                  json_integer((json_int_t)since_ms));
        count += now_ms - since_ms >= settle_ms;
    }
    json_decref(*since);
    *since = next;
    return count;
}

/* ---- deployments ---- */

static bool only_scales(const json_t *deployment)
{
    size_t i, k;
    json_t *step, *action;
    json_array_foreach (json_object_get(deployment, "steps"), i, step) {
        /* In Marathon 0.8, a step is the list of its actions. */
        const json_t *actions =
            json_is_array(step) ? step : json_object_get(step, "actions");
        json_array_foreach (actions, k, action) {
            const char *name = cli_text(action, "action");
            if (strncmp(name, "Scale", 5) != 0 && strncmp(name, "Start", 5) != 0) {
                return false;
            }
        }
    }
    return true;
}

enum cli_lock
cli_census_lock(const json_t *deployments, const char *id, const json_t *moving)
{
    static const char *const lists[] = {"affectedApps", "affectedPods"};
    size_t i, k;
    json_t *deployment, *one;
    json_array_foreach (deployments, i, deployment) {
        bool has_app = false, has_others = false;
        for (size_t list = 0; list < 2; list++) {
            json_array_foreach (json_object_get(deployment, lists[list]), k, one) {
                const char *other = json_is_string(one) ? json_string_value(one) : "";
                has_app |= strcmp(other, id) == 0;
                has_others |= cli_find(moving, "id", other) == NULL;
            }
        }
        /* An app is in one deployment at most. */
        if (has_app) {
            return has_others || !only_scales(deployment) ? CLI_LOCKED
                                                          : CLI_LOCKED_BY_SCALING;
        }
    }
    return CLI_UNLOCKED;
}

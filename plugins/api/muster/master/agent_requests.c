/* See agent_requests.h. */
#include "master/agent_requests.h"

#include <stdio.h>
#include <string.h>

/* ---- tasks ---- */

/* An unknown path may be an unusual spelling of a known path, or belong to a newer agent.
 * So it needs the strongest permission. */
static enum mu_action action_of(const char *what)
{
    static const struct {
        const char *what;
        enum mu_action action;
    } known[] = {
        {"usage", MU_ACTION_VIEW_TASKS},
        {"output", MU_ACTION_ACCESS_SANDBOXES},
        {"files", MU_ACTION_ACCESS_SANDBOXES},
        {"file", MU_ACTION_ACCESS_SANDBOXES},
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(known[i].what, what) == 0) {
            return known[i].action;
        }
    }
    return MU_ACTION_RUN_IN_CONTAINERS;
}

enum plug_permission mst_may_ask_task(const struct plug_viewer *v,
                                      const char *task_id,
                                      const char *what,
                                      struct plug_task_place *out)
{
    return plug_task_place(v, task_id, action_of(what), out);
}

/* ---- everything else on an agent ---- */

static bool may_with_all(const struct plug_viewer *v, enum mu_action action)
{
    return v->sees_all && plug_may(v, action, NULL);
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

enum plug_permission
mst_may_ask_agent(const struct plug_viewer *v, const char *agent_id, const char *path)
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
        enum plug_permission p = mst_may_ask_task(v, task_id, slash + 1, &place);
        return strcmp(place.agent_id, agent_id) == 0 ? p : PLUG_UNKNOWN;
    }
    return may_ask(v, path) ? PLUG_ALLOWED : PLUG_FORBIDDEN;
}

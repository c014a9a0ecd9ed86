/* See routes.h. */
#include "routes.h"

#include <errno.h>

#include "agent/exec.h"
#include "agent/files.h"
#include "agent/output.h"
#include "agent/reboot.h"
#include "agent/usage.h"
#include "backup/backup.h"
#include "fields/codec_fields.h"
#include "fields/codec_openapi.h"
#include "images/codec_facts.h"
#include "kit/alloc.h"
#include "master/agents.h"
#include "master/app.h"
#include "master/apps.h"
#include "master/directions.h"
#include "master/frameworks.h"
#include "master/history.h"
#include "master/metrics.h"
#include "master/nodes.h"
#include "master/operator.h"
#include "master/orphans.h"
#include "master/plugins.h"
#include "master/quotas.h"
#include "master/rebalance.h"
#include "master/runtime_switch.h"
#include "master/status.h"
#include "master/task.h"
#include "master/tasks.h"
#include "master/versions.h"
#include "releases/outcome.h"
#include "volumes/codec_replace.h"
#include "volumes/contents.h"
#include "volumes/delete.h"
#include "volumes/list.h"
#include "volumes/restore.h"

struct endpoint {
    const char *method, *pattern;
    mu_http_handler_cb handler;
    enum mu_action action;
};

static const struct endpoint metrics_of_master = {
    "GET", "/metrics/prometheus", mst_on_master_metrics, MU_ACTION_GET_ENDPOINTS};

static const struct endpoint directions = {"GET", "/muster/directions", mst_on_directions,
                                           MU_ACTION_REGISTER_AGENTS};

static const struct endpoint own_plugins = {
    "GET", "/muster/own-plugins", mst_on_own_plugins, MU_ACTION_REGISTER_MASTERS};

static const struct endpoint of_master[] = {
    {"GET", "/muster/status", mst_on_status, MU_ACTION_READ},
    {"GET", "/muster/schema", mst_on_schema, MU_ACTION_READ},
    {"GET", "/muster/openapi.json", mst_on_openapi, MU_ACTION_READ},
    {"GET", "/muster/apps", mst_on_apps, MU_ACTION_VIEW_APPS},
    {"GET", "/muster/apps/{id...}", mst_on_app, MU_ACTION_VIEW_APPS},
    {"GET", "/muster/versions/{id...}", mst_on_versions, MU_ACTION_VIEW_APPS},
    {"GET", "/muster/deployments/{id}", mst_on_outcome, MU_ACTION_VIEW_APPS},
    {"POST", "/muster/deployments/{id}/promote", mst_on_promote, MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/deployments/{id}/allow-fewer-ports", mst_on_fewer_ports,
     MU_ACTION_CHANGE_APPS},
    {"GET", "/muster/history", mst_on_history, MU_ACTION_VIEW_APPS},
    {"GET", "/muster/nodes", mst_on_nodes, MU_ACTION_READ},
    {"GET", "/muster/nodes/{id}", mst_on_node, MU_ACTION_READ},
    {"GET", "/muster/nodes/{id}/switch", mst_on_runtime_switch, MU_ACTION_CHANGE},
    {"GET", "/muster/plugins", mst_on_plugins, MU_ACTION_READ},
    {"POST", "/muster/nodes/{id}/vacate", mst_on_vacate, MU_ACTION_CHANGE},
    {"GET", "/muster/nodes/{id}/reboot", mst_on_node_reboot, MU_ACTION_CHANGE},
    {"POST", "/muster/nodes/{id}/reboot", mst_on_node_reboot, MU_ACTION_CHANGE},
    {"GET", "/muster/tasks", mst_on_tasks, MU_ACTION_VIEW_TASKS},
    {"GET", "/muster/tasks/{task}", mst_on_task, MU_ACTION_VIEW_TASKS},
    {"GET", "/muster/frameworks", mst_on_frameworks, MU_ACTION_VIEW_FRAMEWORKS},
    {"GET", "/muster/frameworks/{id}", mst_on_framework, MU_ACTION_VIEW_FRAMEWORKS},
    {"GET", "/muster/roles", mst_on_roles, MU_ACTION_VIEW_ROLES},
    {"GET", "/muster/volumes", mst_on_volumes, MU_ACTION_VIEW_APPS},
    {"POST", "/muster/volumes/{id}/restore", mst_on_volume_restore,
     MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/volumes/{id}/files", mst_on_volume_files, MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/volumes/{id}/replace", mst_on_volume_replace,
     MU_ACTION_CHANGE_APPS},
    {"DELETE", "/muster/volumes/{id}", mst_on_volume_delete, MU_ACTION_CHANGE_APPS},
    {"GET", "/muster/backup", mst_on_backup_save, MU_ACTION_CHANGE},
    {"POST", "/muster/backup", mst_on_backup_restore, MU_ACTION_CHANGE},
    {"GET", "/muster/backup/ready", mst_on_backup_ready, MU_ACTION_OPEN},
    {"GET", "/muster/orphans", mst_on_orphans, MU_ACTION_VIEW_APPS},
    {"DELETE", "/muster/orphans/{id}", mst_on_orphan_delete, MU_ACTION_CHANGE_APPS},
    {"GET", "/muster/quotas", mst_on_quotas, MU_ACTION_VIEW_APPS},
    {"POST", "/muster/quotas/{group}", mst_on_quota_set, MU_ACTION_CHANGE_QUOTAS},
    {"GET", "/muster/rebalance", mst_on_moves, MU_ACTION_VIEW_APPS},
    {"POST", "/muster/rebalance", mst_on_rebalance, MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/image-facts", mst_on_image_facts, MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/operator", mst_on_operator, MU_ACTION_OPERATE},
    /* The master passes the following requests on to an agent. A path that matches only
     * {rest...} may start a program, so it needs the permission to run programs in
     * containers. */
    {"GET", "/muster/tasks/{task}/usage", mst_on_task_rest, MU_ACTION_VIEW_TASKS},
    {"GET", "/muster/tasks/{task}/output", mst_on_task_rest, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/files", mst_on_task_rest, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/file", mst_on_task_rest, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/attach", mst_on_task_rest, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/{rest...}", mst_on_task_rest,
     MU_ACTION_RUN_IN_CONTAINERS},
    {"POST", "/muster/tasks/{task}/{rest...}", mst_on_task_rest,
     MU_ACTION_RUN_IN_CONTAINERS},
    {"GET", "/muster/nodes/{id}/agent/state", mst_on_node_rest, MU_ACTION_READ},
    {"GET", "/muster/nodes/{id}/agent/muster/own-plugins", mst_on_node_rest,
     MU_ACTION_READ},
    {"GET", "/muster/nodes/{id}/agent/muster/usage", mst_on_node_rest, MU_ACTION_READ},
    {"GET", "/muster/nodes/{id}/agent/metrics/prometheus", mst_on_node_rest,
     MU_ACTION_GET_ENDPOINTS},
    {"GET", "/muster/nodes/{id}/agent/files/{verb}", mst_on_node_rest,
     MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/nodes/{id}/agent/muster/tasks/{task}/output", mst_on_node_rest,
     MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/nodes/{id}/agent/{rest...}", mst_on_node_rest,
     MU_ACTION_RUN_IN_CONTAINERS},
    {"POST", "/muster/nodes/{id}/agent/{rest...}", mst_on_node_rest,
     MU_ACTION_RUN_IN_CONTAINERS},
};

static const struct endpoint of_agent[] = {
    {"GET", "/metrics/prometheus", mst_on_agent_metrics, MU_ACTION_GET_ENDPOINTS},
    {"GET", "/muster/tasks/{task}/output", mst_on_output, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/files", mst_on_files, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/file", mst_on_file, MU_ACTION_ACCESS_SANDBOXES},
    {"GET", "/muster/tasks/{task}/exec", mst_on_exec, MU_ACTION_RUN_IN_CONTAINERS},
    {"GET", "/muster/tasks/{task}/enter", mst_on_enter, MU_ACTION_RUN_IN_CONTAINERS},
    {"GET", "/muster/tasks/{task}/attach", mst_on_attach, MU_ACTION_ACCESS_SANDBOXES},
    {"POST", "/muster/tasks/{task}/copy", mst_on_container_files,
     MU_ACTION_RUN_IN_CONTAINERS},
    {"GET", "/muster/tasks/{task}/usage", mst_on_task_usage, MU_ACTION_VIEW_TASKS},
    {"GET", "/muster/own-plugins", mst_on_own_plugins, MU_ACTION_READ},
    {"GET", "/muster/usage", mst_on_usage, MU_ACTION_READ},
    {"GET", "/muster/reboot", mst_on_boot, MU_ACTION_READ},
    {"POST", "/muster/reboot", mst_on_reboot, MU_ACTION_CHANGE},
    {"POST", "/muster/image-facts", mst_on_local_image_facts, MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/volumes/{id}/files", mst_on_local_volume_files,
     MU_ACTION_CHANGE_APPS},
    {"POST", "/muster/volumes/{id}/replace", mst_on_local_volume_replace,
     MU_ACTION_CHANGE_APPS},
    {"DELETE", "/muster/kept/{id}", mst_on_kept_delete, MU_ACTION_CHANGE_APPS},
};

static int add_all(struct mst *m,
                   const char *listener,
                   const struct endpoint *list,
                   size_t count,
                   struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        const struct mu_http_route route = {
            .struct_size = sizeof(route),
            .action = list[i].action,
            .listener = listener,
            .method = list[i].method,
            .pattern = list[i].pattern,
            .handler = list[i].handler,
            .arg = m,
        };
        rc = m->host->http_serve(m->host, &route, err);
    }
    return rc;
}

int mst_routes_add(struct mst *m, struct mu_error *err)
{
    int rc = 0;
    /* The web page is served on both ports of a master, and a page can send requests only
     * to the port that served it. So both ports get these endpoints. An app scheduler
     * without a master has only the Marathon port. */
    if ((m->roles & MU_ROLE_MASTER) != 0) {
        rc = add_all(m, "master", &metrics_of_master, 1, err);
        rc = rc < 0 ? rc : add_all(m, "master", &directions, 1, err);
        rc = rc < 0 ? rc : add_all(m, "master", &own_plugins, 1, err);
        rc = rc < 0 ? rc : add_all(m, "master", of_master, PLUG_COUNT_OF(of_master), err);
    }
    if (rc == 0 && (m->roles & MU_ROLE_SCHEDULER) != 0) {
        rc = add_all(m, "marathon", &metrics_of_master, 1, err);
        rc = rc < 0 ? rc
                    : add_all(m, "marathon", of_master, PLUG_COUNT_OF(of_master), err);
    }
    if (rc == 0 && (m->roles & MU_ROLE_AGENT) != 0) {
        rc = add_all(m, "agent", of_agent, PLUG_COUNT_OF(of_agent), err);
    }
    return rc;
}

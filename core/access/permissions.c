/* See permissions.h. */
#include "access/permissions.h"

#include <stddef.h>
#include <string.h>

#include "access/acls.h"
#include "base/alloc.h"
#include "base/check.h"

static const struct {
    const char *key;
    enum access_realm realm;
} actions[] = {
    [MU_ACTION_NONE] = {"change_cluster", ACCESS_CHANGE},
    [MU_ACTION_OPEN] = {"view_cluster", ACCESS_OPEN},
    [MU_ACTION_READ] = {"view_cluster", ACCESS_READ},
    [MU_ACTION_CHANGE] = {"change_cluster", ACCESS_CHANGE},
    [MU_ACTION_VIEW_APPS] = {"view_apps", ACCESS_READ},
    [MU_ACTION_CHANGE_APPS] = {"change_apps", ACCESS_CHANGE},
    [MU_ACTION_VIEW_FRAMEWORKS] = {"view_frameworks", ACCESS_READ},
    [MU_ACTION_VIEW_TASKS] = {"view_tasks", ACCESS_READ},
    [MU_ACTION_ACCESS_SANDBOXES] = {"access_sandboxes", ACCESS_READ},
    [MU_ACTION_RUN_IN_CONTAINERS] =
        {"launch_nested_container_sessions_under_parent_with_user", ACCESS_CHANGE},
    [MU_ACTION_ACCESS_LOGS] = {"access_mesos_logs", ACCESS_READ},
    [MU_ACTION_VIEW_FLAGS] = {"view_flags", ACCESS_READ},
    [MU_ACTION_GET_ENDPOINTS] = {"get_endpoints", ACCESS_READ},
    [MU_ACTION_REGISTER_AGENTS] = {"register_agents", ACCESS_MEMBERS},
    [MU_ACTION_REGISTER_MASTERS] = {"register_masters", ACCESS_MEMBERS},
    [MU_ACTION_RUN_TASKS] = {"run_tasks", ACCESS_CHANGE},
    [MU_ACTION_REGISTER_FRAMEWORKS] = {"register_frameworks", ACCESS_FRAMEWORKS},
    [MU_ACTION_TEARDOWN_FRAMEWORKS] = {"teardown_frameworks", ACCESS_CHANGE},
    [MU_ACTION_RESERVE] = {"reserve_resources", ACCESS_CHANGE},
    [MU_ACTION_UNRESERVE] = {"unreserve_resources", ACCESS_CHANGE},
    [MU_ACTION_CREATE_VOLUMES] = {"create_volumes", ACCESS_CHANGE},
    [MU_ACTION_DESTROY_VOLUMES] = {"destroy_volumes", ACCESS_CHANGE},
    [MU_ACTION_VIEW_ROLES] = {"view_roles", ACCESS_READ},
    [MU_ACTION_VIEW_EXECUTORS] = {"view_executors", ACCESS_READ},
    /* The operator API has many calls on one route. The gate checks only view_cluster,
     * and the handler checks the permission for each call. */
    [MU_ACTION_OPERATE] = {"view_cluster", ACCESS_CHANGE},
    [MU_ACTION_VIEW_QUOTAS] = {"get_quotas", ACCESS_READ},
    [MU_ACTION_CHANGE_QUOTAS] = {"update_quotas", ACCESS_CHANGE},
    [MU_ACTION_CHANGE_WEIGHTS] = {"update_weights", ACCESS_CHANGE},
    [MU_ACTION_VIEW_MAINTENANCE] = {"get_maintenance_schedules", ACCESS_READ},
    [MU_ACTION_VIEW_MACHINES] = {"get_maintenance_statuses", ACCESS_READ},
    [MU_ACTION_PLAN_MAINTENANCE] = {"update_maintenance_schedules", ACCESS_CHANGE},
    [MU_ACTION_START_MAINTENANCE] = {"start_maintenances", ACCESS_CHANGE},
    [MU_ACTION_STOP_MAINTENANCE] = {"stop_maintenances", ACCESS_CHANGE},
    [MU_ACTION_DRAIN_AGENTS] = {"drain_agents", ACCESS_CHANGE},
    [MU_ACTION_DEACTIVATE_AGENTS] = {"deactivate_agents", ACCESS_CHANGE},
    [MU_ACTION_REACTIVATE_AGENTS] = {"reactivate_agents", ACCESS_CHANGE},
    [MU_ACTION_MARK_AGENTS_GONE] = {"mark_agents_gone", ACCESS_CHANGE},
    [MU_ACTION_SET_LOG_LEVEL] = {"set_log_level", ACCESS_CHANGE},
    [MU_ACTION_VIEW_CONTAINERS] = {"view_containers", ACCESS_READ},
    [MU_ACTION_LAUNCH_CONTAINERS] = {"launch_nested_containers_under_parent_with_user",
                                     ACCESS_CHANGE},
    [MU_ACTION_WRITE_TO_CONTAINERS] = {"attach_containers_input", ACCESS_CHANGE},
    [MU_ACTION_READ_CONTAINERS] = {"attach_containers_output", ACCESS_CHANGE},
    [MU_ACTION_KILL_CONTAINERS] = {"kill_nested_containers", ACCESS_CHANGE},
    [MU_ACTION_WAIT_FOR_CONTAINERS] = {"wait_nested_containers", ACCESS_READ},
    [MU_ACTION_REMOVE_CONTAINERS] = {"remove_nested_containers", ACCESS_CHANGE},
    [MU_ACTION_REMOVE_IMAGES] = {"prune_images", ACCESS_CHANGE},
    [MU_ACTION_ORDER_RESERVE] = {"reserve_resources", ACCESS_CHANGE},
    [MU_ACTION_ORDER_UNRESERVE] = {"unreserve_resources", ACCESS_CHANGE},
    [MU_ACTION_ORDER_CREATE_VOLUMES] = {"create_volumes", ACCESS_CHANGE},
    [MU_ACTION_ORDER_DESTROY_VOLUMES] = {"destroy_volumes", ACCESS_CHANGE},
    [MU_ACTION_RESIZE_VOLUMES] = {"resize_volumes", ACCESS_CHANGE},
    [MU_ACTION_ORDER_RESIZE_VOLUMES] = {"resize_volumes", ACCESS_CHANGE},
    [MU_ACTION_USE_SECRETS] = {"use_secrets", ACCESS_CHANGE},
    [MU_ACTION_KEEP_SECRETS] = {"use_secrets", ACCESS_CHANGE},
    [MU_ACTION_CLAIM_HOSTS] = {"claim_hosts", ACCESS_CHANGE},
    [MU_ACTION_CLAIM_PORTS] = {"claim_ports", ACCESS_CHANGE},
    [MU_ACTION_SET_SECRETS] = {"set_secrets", ACCESS_CHANGE},
    [MU_ACTION_RESTORE_VOLUMES] = {"restore_volumes", ACCESS_CHANGE},
};

/* A plugin of a later version may name an action that this table lacks. Treat such an
 * action like the most dangerous action, change_cluster. */
static size_t index_of(enum mu_action action)
{
    return (size_t)action < MU_COUNT_OF(actions) ? (size_t)action : MU_ACTION_NONE;
}

enum access_realm permissions_realm(enum mu_action action)
{
    return actions[index_of(action)].realm;
}

const char *permissions_key(enum mu_action action)
{
    return actions[index_of(action)].key;
}

static bool is_claim(enum mu_action action)
{
    return action == MU_ACTION_CLAIM_HOSTS || action == MU_ACTION_CLAIM_PORTS;
}

/* If the permission does not depend on the rules, set *out_may and return true. ACL files
 * from Mesos have no rules for Muster's own actions and must work unchanged, so
 * view_cluster, register_masters and the claims have defaults that ignore "permissive".
 */
static bool is_decided(const struct permissions *p,
                       const char *principal,
                       enum mu_action action,
                       int number,
                       bool *out_may)
{
    if (action == MU_ACTION_OPEN || p->acls == NULL) {
        *out_may = true;
        return true;
    }
    if (action == MU_ACTION_REGISTER_MASTERS) {
        bool is_member =
            principal != NULL && p->member != NULL && strcmp(principal, p->member) == 0;
        *out_may = is_member;
        return is_member || !acls_has_rules(p->acls, number);
    }
    *out_may = true;
    return (action == MU_ACTION_READ || is_claim(action)) &&
           !acls_has_rules(p->acls, number);
}

/* Return whether the action controls the cluster as a whole. Registering a framework is
 * such an action, because a framework can run programs on all hosts. In enum mu_action,
 * the actions of operators come after MU_ACTION_OPERATE. */
static bool is_powerful(enum mu_action action)
{
    return action == MU_ACTION_REGISTER_FRAMEWORKS ||
           action == MU_ACTION_TEARDOWN_FRAMEWORKS ||
           (action > MU_ACTION_OPERATE && !is_claim(action) &&
            permissions_realm(action) == ACCESS_CHANGE);
}

/* Return the action whose rules apply. If is_powerful(action) is true and the action has
 * no rules, the rules of change_cluster apply. Without this fallback, the ACL files from
 * older versions of `muster init` would allow the action to agents. */
static enum mu_action ruling_action(const struct permissions *p, enum mu_action action)
{
    bool is_ruled = !is_powerful(action) || p->acls == NULL ||
                    acls_has_rules(p->acls, acls_action(permissions_key(action)));
    return is_ruled ? action : MU_ACTION_CHANGE;
}

/* Return whether view_roles or view_executors must be denied. If such an action has no
 * rules, it is denied to every principal that lacks view_cluster. ACL files from older
 * versions of `muster init` need this fallback, because they have no rules for these two
 * actions. These files hide the whole cluster from agents, so they must hide roles and
 * executors too. */
static bool
is_hidden(const struct permissions *p, const char *principal, enum mu_action action)
{
    return (action == MU_ACTION_VIEW_ROLES || action == MU_ACTION_VIEW_EXECUTORS) &&
           p->acls != NULL &&
           !acls_has_rules(p->acls, acls_action(permissions_key(action))) &&
           !permissions_may(p, principal, MU_ACTION_READ, NULL);
}

/* Return whether another right forbids a request that no rule of its own action matches.
 * Otherwise "permissive" would open a way around the rules that the file has. */
static bool is_way_around(const struct permissions *p,
                          const char *principal,
                          enum mu_action action,
                          const char *object)
{
    bool is_log = action == MU_ACTION_ACCESS_LOGS;
    bool is_in_task =
        action == MU_ACTION_RUN_IN_CONTAINERS || action == MU_ACTION_LAUNCH_CONTAINERS ||
        action == MU_ACTION_WRITE_TO_CONTAINERS || action == MU_ACTION_READ_CONTAINERS;
    if (p->acls == NULL || !(is_log || is_in_task) ||
        acls_has_match(p->acls, acls_action(permissions_key(action)), principal,
                       object)) {
        return false;
    }
    if (is_log) {
        /* A log names all apps, and the people who have changed them. */
        return !permissions_may(p, principal, MU_ACTION_CHANGE, NULL) ||
               !permissions_may(p, principal, MU_ACTION_VIEW_APPS, NULL);
    }
    /* A program in a task runs as the task's user. */
    return !permissions_may(p, principal, MU_ACTION_RUN_TASKS, object);
}

/* Return the source of a secret as "/a/b". Parts that are empty or "." do not change
 * which file the agent reads, so they must not change which rule matches. */
static char *path_of_secret(const char *source)
{
    char *path = mu_xcalloc(strlen(source) + 2, 1);
    char *end = path;
    for (const char *at = source; *at != '\0'; at += strspn(at, "/")) {
        size_t len = strcspn(at, "/");
        if (len > 1 || (len == 1 && at[0] != '.')) {
            *end++ = '/';
            memcpy(end, at, len);
            end += len;
        }
        at += len;
    }
    return path;
}

/* Files from before use_secrets have no rules for it, and their apps must keep working.
 * So if no rule matches, the secret "shop/db" belongs to the people who may change an app
 * "/shop/db", and an app keeps the secrets that it has. To set it without a rule, these
 * people also need the right to use it. */
static bool may_have_secret(const struct permissions *p,
                            const char *principal,
                            enum mu_action action,
                            const char *source)
{
    int number = acls_action(permissions_key(action));
    mu_auto_free char *path = source != NULL ? path_of_secret(source) : NULL;
    const char *name = path != NULL ? path + (path[0] == '/') : NULL;
    if (acls_has_rules(p->acls, number) && !acls_may(p->acls, number, principal, name)) {
        return false;
    }
    return action == MU_ACTION_KEEP_SECRETS ||
           acls_has_match(p->acls, number, principal, name) ||
           ((action != MU_ACTION_SET_SECRETS ||
             may_have_secret(p, principal, MU_ACTION_USE_SECRETS, source)) &&
            permissions_may(p, principal, MU_ACTION_VIEW_APPS, path) &&
            permissions_may(p, principal, MU_ACTION_CHANGE_APPS, path));
}

static bool is_about_secrets(enum mu_action action)
{
    return action == MU_ACTION_USE_SECRETS || action == MU_ACTION_KEEP_SECRETS ||
           action == MU_ACTION_SET_SECRETS;
}

bool permissions_may(const struct permissions *p,
                     const char *principal,
                     enum mu_action action,
                     const char *object)
{
    if (is_about_secrets(action)) {
        return p->acls == NULL || may_have_secret(p, principal, action, object);
    }
    if (is_way_around(p, principal, action, object)) {
        return false;
    }
    enum mu_action asked = action;
    action = ruling_action(p, asked);
    object = action == asked ? object : NULL;
    int number = acls_action(permissions_key(action));
    bool may = false;
    MU_ASSERT(number >= 0);
    return is_decided(p, principal, action, number, &may)
               ? may
               : acls_may(p->acls, number, principal, object) &&
                     !is_hidden(p, principal, action);
}

bool permissions_may_some(const struct permissions *p,
                          const char *principal,
                          enum mu_action action)
{
    /* Logs have no names, so "some" means "all". */
    if (action == MU_ACTION_ACCESS_LOGS) {
        return permissions_may(p, principal, action, NULL);
    }
    /* The right to a secret may follow from other rights, so the handler decides. */
    if (is_about_secrets(action)) {
        return true;
    }
    action = ruling_action(p, action);
    int number = acls_action(permissions_key(action));
    bool may = false;
    MU_ASSERT(number >= 0);
    return is_decided(p, principal, action, number, &may)
               ? may
               : acls_may_some(p->acls, number, principal) &&
                     !is_hidden(p, principal, action);
}

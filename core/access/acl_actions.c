/* See acl_actions.h. */
#include "access/acl_actions.h"

#include <string.h>

#include "base/alloc.h"
#include "base/nearest.h"

/* Users bring their ACL files from Mesos, so this table has all keys of Mesos. Rules for
 * a feature that Muster lacks have no effect. */
const struct acl_action acl_actions[] = {
    {"view_apps", "apps", ACL_PATHS},
    {"change_apps", "apps", ACL_PATHS},
    {"view_cluster", "cluster", ACL_NO_NAMES},
    {"change_cluster", "cluster", ACL_NO_NAMES},
    {"register_masters", "masters", ACL_NO_NAMES},
    {"use_secrets", "secrets", ACL_PATHS},
    {"register_frameworks", "roles", ACL_PATHS},
    {"run_tasks", "users", ACL_NAMES},
    {"teardown_frameworks", "framework_principals", ACL_NAMES},
    {"reserve_resources", "roles", ACL_PATHS},
    {"unreserve_resources", "reserver_principals", ACL_NAMES},
    {"create_volumes", "roles", ACL_PATHS},
    {"resize_volumes", "roles", ACL_PATHS},
    {"destroy_volumes", "creator_principals", ACL_NAMES},
    {"create_block_disks", "roles", ACL_PATHS},
    {"destroy_block_disks", "roles", ACL_PATHS},
    {"create_mount_disks", "roles", ACL_PATHS},
    {"destroy_mount_disks", "roles", ACL_PATHS},
    {"destroy_raw_disks", "roles", ACL_PATHS},
    {"get_quotas", "roles", ACL_PATHS},
    {"update_quotas", "roles", ACL_PATHS},
    {"update_weights", "roles", ACL_PATHS},
    {"view_roles", "roles", ACL_PATHS},
    {"view_frameworks", "users", ACL_NAMES},
    {"view_tasks", "users", ACL_NAMES},
    {"view_executors", "users", ACL_NAMES},
    {"access_sandboxes", "users", ACL_NAMES},
    {"access_mesos_logs", "logs", ACL_NO_NAMES},
    {"view_flags", "flags", ACL_NO_NAMES},
    {"set_log_level", "level", ACL_NO_NAMES},
    {"get_endpoints", "paths", ACL_NAMES},
    {"register_agents", "agents", ACL_NO_NAMES},
    {"update_maintenance_schedules", "machines", ACL_NO_NAMES},
    {"get_maintenance_schedules", "machines", ACL_NO_NAMES},
    {"start_maintenances", "machines", ACL_NO_NAMES},
    {"stop_maintenances", "machines", ACL_NO_NAMES},
    {"get_maintenance_statuses", "machines", ACL_NO_NAMES},
    {"drain_agents", "agents", ACL_NO_NAMES},
    {"deactivate_agents", "agents", ACL_NO_NAMES},
    {"reactivate_agents", "agents", ACL_NO_NAMES},
    {"mark_agents_gone", "agents", ACL_NO_NAMES},
    {"view_resource_providers", "resource_providers", ACL_NO_NAMES},
    {"mark_resource_providers_gone", "resource_providers", ACL_NO_NAMES},
    {"modify_resource_provider_configs", "resource_providers", ACL_NO_NAMES},
    {"view_containers", "users", ACL_NAMES},
    {"launch_nested_containers_as_user", "users", ACL_NAMES},
    {"launch_nested_containers_under_parent_with_user", "users", ACL_NAMES},
    {"launch_nested_container_sessions_as_user", "users", ACL_NAMES},
    {"launch_nested_container_sessions_under_parent_with_user", "users", ACL_NAMES},
    {"attach_containers_input", "users", ACL_NAMES},
    {"attach_containers_output", "users", ACL_NAMES},
    {"kill_nested_containers", "users", ACL_NAMES},
    {"wait_nested_containers", "users", ACL_NAMES},
    {"remove_nested_containers", "users", ACL_NAMES},
    {"view_standalone_containers", "users", ACL_NO_NAMES},
    {"launch_standalone_containers", "users", ACL_NO_NAMES},
    {"kill_standalone_containers", "users", ACL_NO_NAMES},
    {"wait_standalone_containers", "users", ACL_NO_NAMES},
    {"remove_standalone_containers", "users", ACL_NO_NAMES},
    {"prune_images", "images", ACL_NO_NAMES},
};

const size_t acl_action_count = MU_COUNT_OF(acl_actions);

int acl_action_find(const char *key)
{
    if (strcmp(key, "shutdown_frameworks") == 0) { /* up to Mesos 0.22 */
        key = "teardown_frameworks";
    }
    for (size_t i = 0; i < acl_action_count; i++) {
        if (strcmp(acl_actions[i].key, key) == 0) {
            return (int)i;
        }
    }
    return -1;
}

const char *acl_action_nearest(const char *key)
{
    const char *names[MU_COUNT_OF(acl_actions)];
    for (size_t i = 0; i < acl_action_count; i++) {
        names[i] = acl_actions[i].key;
    }
    return nearest_name(key, names, acl_action_count);
}

/* See foreign_flags.h. */
#include "flags/foreign_flags.h"

#include <string.h>
#include <strings.h>

#include "flags/options.h"

const struct foreign_flag *foreign_find(uint32_t command, const char *name)
{
    for (const struct foreign_flag *f = foreign_table(); f->name != NULL; f++) {
        if ((f->commands & command) != 0 && strcmp(f->name, name) == 0) {
            return f;
        }
    }
    return NULL;
}

bool foreign_is_bool(const struct foreign_flag *flag)
{
    return flag->harmless != NULL &&
           (strcmp(flag->harmless, "true") == 0 || strcmp(flag->harmless, "false") == 0);
}

static bool is_harmless(const struct foreign_flag *flag, const char *value)
{
    if (flag->harmless == NULL) {
        return false;
    }
    if (!foreign_is_bool(flag)) {
        return strcasecmp(value, flag->harmless) == 0;
    }
    /* As in Mesos, an empty boolean is true. Every unknown word is true as well, so that
     * a mistake such as "--registry_strict=yes" is not read as false. */
    bool is_false = strcasecmp(value, "false") == 0 || strcmp(value, "0") == 0;
    return is_false == (strcmp(flag->harmless, "false") == 0);
}

int foreign_judge(const struct foreign_flag *flag,
                  const char *origin,
                  const char *value,
                  struct mu_buf *errors,
                  struct mu_buf *warnings)
{
    if (is_harmless(flag, value)) {
        return 0;
    }
    const char *why = flag->why;
    switch ((enum foreign_effect)flag->effect) {
    case FOREIGN_IDLE:
    case FOREIGN_PLUGIN:
        why = why != NULL ? why : "Muster has no such part";
        (void)mu_buf_printf(warnings, "%s has no effect: %s\n", origin, why);
        return 0;
    case FOREIGN_MISSING:
        why = why != NULL ? why : "this version of Muster has no such feature";
        (void)mu_buf_printf(warnings, "%s has no effect: %s\n", origin, why);
        return 0;
    case FOREIGN_GUARD:
        break;
    }
    why = why != NULL ? why
                      : "this version of Muster cannot restrict access in this way, and "
                        "everybody who reaches its ports can use it; leave the flag out "
                        "to run without this protection";
    (void)mu_buf_printf(errors, "%s is refused: %s\n", origin, why);
    return MU_E_INVALID;
}

/* ---- the table ---- */

/* The table of all flags of Mesos and Marathon that Muster does not have: see
 * foreign_flags.h. */

#define MASTERS (OPTIONS_MASTER | OPTIONS_LOCAL)
#define AGENTS (OPTIONS_AGENT | OPTIONS_LOCAL)
#define SCHEDULERS (MASTERS | OPTIONS_SCHEDULER)
#define ALL (OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL)

static const char no_confinement[] = "Muster cannot confine tasks in this way; leave the "
                                     "flag out to run them without this protection";
static const char no_modules[] =
    "Muster does not load Mesos' modules; it has plugins of its own";
static const char no_native[] = "--containerizers does not name native";
static const char no_docker[] = "--containerizers does not name docker";
static const char no_images[] = "--containerizers names neither docker nor native";
static const char one_election[] =
    "Muster always elects a leader, and a single candidate is elected at once";
static const char in_master[] = "the app scheduler runs inside of the master";
static const char no_marathon[] = "--api does not name marathon";

/* The columns are: name, commands, products, effect, the value that is accepted without a
 * warning, and the reason that the warning or error gives. See struct foreign_flag. */
static const struct foreign_flag table[] = {
    /* ---- Mesos: access ---- */
    {"firewall_rules", ALL, FOREIGN_MESOS, FOREIGN_GUARD, NULL, NULL},
    {"http_authenticators", ALL, FOREIGN_MESOS, FOREIGN_GUARD, "basic", NULL},
    {"authenticators", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "crammd5", NULL},
    {"authorizers", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "local", NULL},
    {"http_framework_authenticators", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "basic",
     NULL},
    {"require_agent_domain", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "false", NULL},
    {"whitelist", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "*",
     "Muster cannot keep agents out by their host names; \"*\" means all agents"},
    {"authenticate_http_executors", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD, "false", NULL},
    {"authorizer", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD, "local", NULL},
    /* ---- Mesos: confinement of tasks ---- */
    {"allowed_devices", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD, NULL, no_confinement},
    {"disallow_sharing_agent_ipc_namespace", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD,
     "false", no_confinement},
    {"disallow_sharing_agent_pid_namespace", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD,
     "false", no_confinement},
    /* ---- Mesos: flags that ask for behaviour that Muster does not have ---- */
    {"master_detector", ALL, FOREIGN_MESOS, FOREIGN_GUARD, NULL,
     "Muster finds the leading master through --zk, or through an election plugin "
     "(--election)"},
    {"master_contender", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, NULL,
     "Muster elects masters through --zk, or through an election plugin (--election)"},
    {"registry_strict", MASTERS, FOREIGN_MESOS, FOREIGN_GUARD, "false",
     "Mesos has removed this feature, and Muster never had it"},
    {"recover", AGENTS, FOREIGN_MESOS, FOREIGN_GUARD, "reconnect",
     "Muster always reconnects to running tasks; to end them, send SIGUSR1 to the agent"},
    /* ---- Mesos: master and agent ---- */
    {"hooks", ALL, FOREIGN_MESOS, FOREIGN_IDLE, NULL, no_modules},
    {"modules", ALL, FOREIGN_MESOS, FOREIGN_IDLE, NULL, no_modules},
    {"modules_dir", ALL, FOREIGN_MESOS, FOREIGN_IDLE, NULL, no_modules},
    {"memory_profiling", ALL, FOREIGN_MESOS, FOREIGN_IDLE, "false", NULL},
    {"logbufsecs", ALL, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"domain", ALL, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"ip6", ALL, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"ip6_discovery_command", ALL, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    /* ---- Mesos: master ---- */
    {"authentication_v0_timeout", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"log_auto_initialize", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, "true", NULL},
    {"registry_fetch_timeout", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"registry_store_timeout", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"offer_constraints_re2_max_mem", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"offer_constraints_re2_max_program_size", MASTERS, FOREIGN_MESOS, FOREIGN_IDLE, NULL,
     NULL},
    {"allocator", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "hierarchical", NULL},
    {"allocator_agent_recovery_factor", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"allocator_recovery_timeout", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"fair_sharing_excluded_resource_names", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING,
     NULL, NULL},
    {"filter_gpu_resources", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "true", NULL},
    {"framework_sorter", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "drf", NULL},
    {"max_executors_per_agent", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"max_executors_per_slave", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"max_unreachable_tasks_per_framework", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"min_allocatable_resources", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"role_sorter", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "drf", NULL},
    {"roles", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "*", NULL},
    {"user_sorter", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, "drf", NULL},
    {"webui_dir", MASTERS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    /* ---- Mesos: agent ---- */
    {"authenticatee", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "crammd5", NULL},
    {"authentication_backoff_factor", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"authentication_timeout", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"authentication_timeout_max", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"authentication_timeout_min", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"docker", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"docker_mesos_image", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"executor_reregistration_retry_interval", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL,
     NULL},
    {"frameworks_home", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"hadoop_home", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"http_command_executor", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "false", NULL},
    {"http_executor_domain_sockets", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "false", NULL},
    {"domain_socket_location", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"http_heartbeat_interval", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"recovery_timeout", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"runtime_dir", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"strict", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "true", NULL},
    {"systemd_enable_support", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "true", NULL},
    {"systemd_runtime_directory", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, NULL, NULL},
    {"agent_features", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"agent_subsystems", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"slave_subsystems", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"appc_simple_discovery_uri_prefix", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"appc_store_dir", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"cgroups_cpu_enable_pids_and_tids_count", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     "false", NULL},
    {"cgroups_net_cls_primary_handle", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"cgroups_net_cls_secondary_handles", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"check_agent_port_range_only", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false",
     NULL},
    {"container_disk_watch_interval", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"container_logger", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"container_ports_isolated_range", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"container_ports_watch_interval", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"csi_plugin_config_dir", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"default_container_info", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"default_container_shm_size", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"disk_profile_adaptor", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"docker_ignore_runtime", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false", NULL},
    {"docker_remove_delay", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"docker_volume_checkpoint_dir", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"docker_volume_chown", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false", NULL},
    {"egress_flow_classifier_parent", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"egress_rate_limit_per_container", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"egress_unique_flow_per_container", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false",
     NULL},
    {"enforce_container_disk_quota", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false",
     NULL},
    {"enforce_container_ports", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false", NULL},
    {"ephemeral_ports_per_container", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"eth0_name", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"gc_non_executor_container_sandboxes", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     "false", NULL},
    {"host_path_volume_force_creation", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"image_provisioner_backend", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"ingress_isolate_existing_containers", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     "false", NULL},
    {"ingress_rate_limit_per_container", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"lo_name", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"max_completed_executors_per_framework", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     NULL, NULL},
    {"network_cni_metrics", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "true", NULL},
    {"network_cni_root_dir_persist", AGENTS, FOREIGN_MESOS, FOREIGN_IDLE, "true",
     "Muster always keeps what it needs to remove networks after a reboot"},
    {"network_enable_snmp_statistics", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false",
     NULL},
    {"network_enable_socket_statistics_details", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     "false", NULL},
    {"network_enable_socket_statistics_summary", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING,
     "false", NULL},
    {"network_link_speed", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"nvidia_gpu_devices", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"oversubscribed_resources_interval", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL,
     NULL},
    {"perf_duration", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"perf_events", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"perf_interval", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"qos_controller", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"qos_correction_interval_min", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"reconfiguration_policy", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "equal", NULL},
    {"resource_estimator", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"resource_provider_config_dir", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"revocable_cpu_low_priority", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "true", NULL},
    {"secret_resolver", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"volume_gid_range", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"xfs_kill_containers", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, "false", NULL},
    {"xfs_project_range", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    {"xfs_quota_headroom", AGENTS, FOREIGN_MESOS, FOREIGN_MISSING, NULL, NULL},
    /* ---- Mesos: flags of containerizer plugins that the agent does not load ---- */
    {"cgroups_destroy_timeout", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"cgroups_enable_cfs", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, "false", no_native},
    {"cgroups_hierarchy", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"cgroups_limit_swap", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, "false", no_native},
    {"cgroups_root", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"launcher", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"isolation", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"allowed_capabilities", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"bounding_capabilities", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"effective_capabilities", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"seccomp_config_dir", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"seccomp_profile_name", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"launcher_dir", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"network_cni_config_dir", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"network_cni_plugins_dir", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"default_container_dns", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_images},
    {"docker_config", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_images},
    {"docker_kill_orphans", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, "true", no_docker},
    {"docker_socket", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_docker},
    {"docker_registry", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"docker_store_dir", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"image_gc_config", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_images},
    {"image_providers", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_native},
    {"sandbox_directory", AGENTS, FOREIGN_MESOS, FOREIGN_PLUGIN, NULL, no_images},
    /* ---- Marathon: access ---- */
    {"plugin_conf", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_GUARD, NULL, NULL},
    /* ---- Marathon: the part that runs in the master ---- */
    {"ha", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", one_election},
    {"leader_election_backend", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     one_election},
    {"leader_proxy_connection_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING,
     NULL, NULL},
    {"leader_proxy_max_open_connections", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING,
     NULL, NULL},
    {"leader_proxy_read_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"leader_proxy_ssl_ignore_hostname", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING,
     "false", NULL},
    {"mesos_authentication", MASTERS, FOREIGN_MARATHON, FOREIGN_IDLE, "false", in_master},
    {"mesos_authentication_principal", MASTERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     in_master},
    {"mesos_authentication_secret", MASTERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     in_master},
    {"mesos_authentication_secret_file", MASTERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     in_master},
    {"mesos_heartbeat_failure_threshold", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE,
     NULL, NULL},
    {"mesos_heartbeat_interval", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"mesos_leader_ui_url", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"checkpoint", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", NULL},
    {"deployment_manager_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE,
     NULL, NULL},
    {"group_manager_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"group_versions_cache_size", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"graceful_shutdown_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"http_compression", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", NULL},
    {"launch_queue_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"launch_token_refresh_interval", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"launch_tokens", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"marathon_store_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"max_parallel_offers", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"max_parallel_status_updates", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"max_queued_offers", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"max_queued_root_group_updates", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"max_queued_status_updates", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"max_tasks_per_offer_cycle", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"offer_matching_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"on_elected_prepare_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"revive_offers_for_new_apps", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true",
     NULL},
    {"revive_offers_repetitions", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"storage_compaction_interval", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"storage_compaction_scan_batch_size", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE,
     NULL, NULL},
    {"store_cache", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", NULL},
    {"suppress_offers", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", NULL},
    {"task_operation_notification_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE,
     NULL, NULL},
    {"task_rate_limit", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"task_tracker_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"task_update_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL,
     NULL},
    {"zk_compression", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, "true", NULL},
    {"zk_compression_threshold", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"zk_connection_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"zk_max_node_size", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"zk_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_IDLE, NULL, NULL},
    {"accepted_resource_roles_default_behavior", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, "any", NULL},
    {"artifact_store", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"assets_path", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"backup_location", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"default_accepted_resource_roles", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING,
     NULL, NULL},
    {"default_network_name", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"deprecated_features", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"enable_features", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"env_vars_prefix", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"executor", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "//cmd", NULL},
    {"gpu_scheduling_behavior", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"http_event_callback_slow_consumer_timeout", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"kill_chunk_size", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"maintenance_mode", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "true", NULL},
    {"max_apps", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"max_concurrent_marathon_health_checks", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"mesos_offer_constraints", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "false",
     NULL},
    {"min_mesos_offer_constraints_update_interval", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"task_lost_expunge_gc", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"task_lost_expunge_initial_delay", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING,
     NULL, NULL},
    {"task_lost_expunge_interval", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"task_reservation_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"datadog", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"kamon_reporters", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"logstash", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "false", NULL},
    {"metrics_datadog", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "false", NULL},
    {"metrics_datadog_api_key", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"metrics_datadog_host", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics_datadog_port", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics_datadog_protocol", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL,
     NULL},
    {"metrics_datadog_transmission_interval_ms", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"metrics_histogram_reservoir_highest_trackable_value", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"metrics_histogram_reservoir_resetting_interval_ms", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"metrics_histogram_reservoir_reset_periodically", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, "true", NULL},
    {"metrics_histogram_reservoir_significant_digits", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"metrics_name_prefix", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics_prometheus", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "true", NULL},
    {"metrics_statsd", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "false", NULL},
    {"metrics_statsd_host", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics_statsd_port", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"metrics_statsd_transmission_interval_ms", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_MISSING, NULL, NULL},
    {"reporter_datadog", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"reporter_graphite", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"reporter_interval", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"sentry", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"sentry_tags", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, NULL, NULL},
    {"tracing", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_MISSING, "false", NULL},
    /* ---- Marathon: flags of the api plugin marathon, if it is not loaded ---- */
    {"event_stream_max_outstanding_messages", SCHEDULERS, FOREIGN_MARATHON,
     FOREIGN_PLUGIN, NULL, no_marathon},
    {"event_subscriber", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_PLUGIN, NULL, no_marathon},
    {"http_endpoints", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_PLUGIN, NULL, no_marathon},
    {"http_event_request_timeout", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_PLUGIN, NULL,
     no_marathon},
    {"http_max_concurrent_requests", SCHEDULERS, FOREIGN_MARATHON, FOREIGN_PLUGIN, NULL,
     no_marathon},
    {NULL, 0, 0, 0, NULL, NULL},
};

const struct foreign_flag *foreign_table(void)
{
    return table;
}

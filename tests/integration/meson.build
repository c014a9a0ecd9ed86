# One row for each script: its name, its time limit in seconds, and its suites, which say what it needs (tests/README.md).
# Options may follow:
#     script   the file, without ".py", if it has another name than the test
#     args     the script's arguments
#     servers  the number of ZooKeeper servers. Only tests that disturb ZooKeeper get three, which take four times the processor time of one
#     release  a commit. The script finds its `muster` in MUSTER_TEST_OLD_BINARY
#     env      more variables
previous_release = 'a5d1cdc6'
native_drill = '--project=wordpress --project=django release backup restore:all switch:db move:db release backup switch:web restore:all'.split()
scripts = [
    ['access', 300, 'root docker'],
    ['addresses', 900, 'root'],
    ['agent_channels', 600, 'root zookeeper', {'script': 'channels'}],
    ['agent_extensions', 300, 'root'],
    ['agent_operator_api', 300, 'root docker'],
    ['alerts', 300, 'root'],
    ['alerts_strict', 300, 'root'],
    ['anonymous_volumes', 300, 'root docker'],
    ['app_executors', 300, 'root'],
    ['applying', 300, 'root'],
    ['backup', 600, 'root zookeeper'],
    ['backup_contents', 900, 'root docker'],
    ['backup_sources', 600, 'root docker'],
    ['backups_over_s3', 600, 'root debian_13'],
    ['bare_runners', 1800, 'root docker long', {'script': '../platforms/bare_runners', 'downloads': true}],
    ['behind_proxy', 600, 'root docker'],
    ['building', 600, 'root docker zookeeper docker_28'],
    ['callbacks_tls', 300, 'root'],
    ['certificate_orders', 300, 'root debian_13 lego_435'],
    ['certificate_rules', 300, 'root lego_435'],
    ['changing_masters', 600, 'root'],
    ['checks', 300, 'root docker'],
    ['client', 300, 'root docker'],
    ['cluster_life', 1800, 'root package debian_13', {'script': '../package/cluster_life'}],
    ['command_line', 300, 'root'],
    ['compose', 300, 'root'],
    ['compose_bad_versions', 1200, 'root docker'],
    ['compose_cron', 600, 'root docker'],
    ['compose_data', 900, 'root docker'],
    ['compose_engine', 600, 'root docker zookeeper'],
    ['cloned_hosts', 300, 'root'],
    ['compose_ownership', 1500, 'root docker long', {'release': previous_release}],
    ['compose_stored', 900, 'root docker'],
    ['compose_names', 120, 'root'],
    ['compose_blobs', 600, 'root docker'],
    ['native_deploys', 300, 'root docker'],
    ['compose_interchange', 300, 'root compose_peer'],
    ['compose_merge', 300, 'root docker'],
    ['compose_mounts', 300, 'root docker'],
    ['compose_networks', 300, 'root docker'],
    ['compose_identity', 1200, 'root docker long', {'release': previous_release}],
    ['compose_import', 300, 'root docker'],
    ['compose_idle', 600, 'root docker'],
    ['compose_projects', 600, 'root docker zookeeper long', {'args': ['orders']}],
    ['image_table', 1800, 'root docker'],
    ['compose_baseline', 600, 'root docker'],
    ['compose_baseline_native', 600, 'root docker long', {'script': 'compose_baseline', 'args': ['--native']}],
    ['compose_ready', 300, 'root docker'],
    ['web_ports', 300, 'root docker'],
    ['compose_starts', 300, 'root docker'],
    ['compose_story', 600, 'root docker zookeeper docker_28'],
    ['compose_transcript', 600, 'root docker'],
    ['compose_upgrade', 1200, 'root docker', {'release': previous_release}],
    ['compose_verbs', 900, 'root docker compose_peer'],
    ['compose_volumes', 300, 'root'],
    ['confinement', 300, 'root'],
    ['crashes', 900, 'root docker'],
    ['dashboards', 120, 'root docker'],
    ['dead_hosts', 300, 'root'],
    ['silent_hosts', 300, 'root'],
    ['definitions', 600, 'root docker'],
    ['deletions', 300, ''],
    ['workflow_story', 600, 'root docker'],
    ['teams', 200, 'root'],
    ['data_guards', 900, 'root docker'],
    ['manual_settings', 900, 'root docker'],
    ['deployers', 600, 'root docker'],
    ['deploying_exports', 300, 'root docker docker_28', {'script': 'deploying_machines', 'args': ['a_push_and_an_archive_give_the_same_image']}],
    ['deploying_machines', 900, 'root docker'],
    ['deploy_guides', 600, 'root docker'],
    ['differential', 900, 'root docker compose_peer'],
    ['differential_native', 900, 'root docker compose_peer', {'script': 'differential', 'args': ['--native']}],
    ['distant_versions', 300, 'root zookeeper'],
    ['docker_and_native', 600, 'root docker docker_28'],
    ['drain_under_load', 600, 'root zookeeper'],
    ['draining', 300, 'root'],
    ['drills', 7200, 'root package long drills', {'script': '../package/drills'}],
    ['drills_native', 7200, 'root package long drills', {'script': '../package/drills', 'args': native_drill, 'env': ['MUSTER_TEST_RUNTIME=native']}],
    ['drills_mixed', 7200, 'root package long drills', {'script': '../package/drills', 'args': native_drill, 'env': ['MUSTER_TEST_RUNTIME=mixed']}],
    ['engine_changes', 300, 'root docker docker_28'],
    ['examples', 300, 'root docker'],
    ['executor_plugins', 300, 'root'],
    ['executors', 300, 'root'],
    ['expose', 300, 'debian_13'],
    ['external', 300, 'root'],
    ['external_volumes', 300, 'root'],
    ['external_volumes_docker', 300, 'root docker docker_28', {'script': 'external_volumes', 'args': ['a_docker_container_has_the_volume']}],
    ['fetching', 300, 'root'],
    ['fetching_ahead', 300, 'root docker docker_28'],
    ['first_app', 300, 'root'],
    ['first_year', 1800, 'root package long', {'script': '../package/first_year'}],
    ['host_upkeep', 1800, 'root package long', {'script': '../package/host_upkeep'}],
    ['power_loss', 900, 'root package long', {'script': '../package/power_loss'}],
    ['floating', 600, 'root zookeeper'],
    ['forwarding', 300, 'root docker zookeeper'],
    ['framework_plugins', 300, ''],
    ['frameworks', 300, 'root'],
    ['frameworks_go', 900, 'root'],
    ['full_disk', 600, 'root zookeeper'],
    ['generated_client', 600, 'root long', {'downloads': true}],
    ['ha_access', 600, 'root zookeeper'],
    ['ha_backups', 600, 'root zookeeper debian_13'],
    ['ha_chaos', 600, 'root docker zookeeper long', {'servers': '3', 'args': ['30']}],
    ['ha_chaos_log', 600, 'root docker zookeeper', {'servers': '3', 'script': 'ha_chaos', 'args': ['20', '501', '3', '1', 'replicated_log']}],
    ['ha_clock', 600, 'root zookeeper'],
    ['ha_command_line', 600, 'root zookeeper'],
    ['ha_frameworks', 600, 'root zookeeper'],
    ['ha_health', 600, 'zookeeper'],
    ['ha_images', 600, 'root docker zookeeper docker_28'],
    ['ha_log', 600, 'root zookeeper'],
    ['ha_log_disk', 600, 'root zookeeper'],
    ['ha_log_network', 600, 'root zookeeper', {'servers': '3'}],
    ['ha_log_size', 600, 'root zookeeper'],
    ['ha_log_waits', 600, 'root zookeeper'],
    ['ha_muster_api', 600, 'root zookeeper'],
    ['ha_network', 600, 'root zookeeper', {'servers': '3'}],
    ['ha_passwords', 600, 'root zookeeper'],
    ['ha_reach', 600, 'root zookeeper'],
    ['ha_scheduler', 600, 'root zookeeper'],
    ['ha_secrets', 600, 'root zookeeper'],
    ['ha_secure', 600, 'root docker zookeeper', {'servers': '3'}],
    ['ha_sessions', 600, 'root zookeeper', {'servers': '3'}],
    ['ha_story', 600, 'root docker zookeeper', {'servers': '3'}],
    ['ha_story_log', 600, 'root docker zookeeper long', {'servers': '3', 'script': 'ha_story', 'args': ['replicated_log']}],
    ['ha_streams', 600, 'root zookeeper'],
    ['ha_tls', 600, 'root zookeeper'],
    ['ha_tutorial', 600, 'root docker'],
    ['ha_v0_drivers', 600, 'root zookeeper'],
    ['header_limit', 300, 'root'],
    ['host_credentials', 600, 'root zookeeper'],
    ['host_runtimes', 300, 'root'],
    ['host_ports', 300, 'root docker zookeeper'],
    ['host_users', 600, 'root docker', {'release': previous_release}],
    ['host_users_native', 300, 'root docker', {'script': 'host_users', 'args': ['native'], 'release': previous_release}],
    ['https_story', 600, 'root zookeeper debian_13'],
    ['host_names', 300, ''],
    ['hung_disk', 900, 'root zookeeper'],
    ['image_archives', 900, 'root debian_13'],
    ['image_downloads', 300, 'root debian_13'],
    ['image_layers', 300, 'root'],
    ['image_store', 300, 'root'],
    ['installed_engines', 300, ''],
    ['job_commands', 300, ''],
    ['jobs', 300, 'root'],
    ['jobs_beside', 300, 'root docker'],
    ['kept_volumes', 300, 'root'],
    # Meson's default would fill every allocation, which makes this test several times slower.
    ['large_bodies', 900, 'root', {'env': ['MALLOC_PERTURB_=0']}],
    ['lent_volumes', 300, 'root'],
    ['loading', 300, 'root docker docker_28'],
    ['log_tool', 120, ''],
    ['lost_cluster', 600, 'root debian_13'],
    ['lost_majority', 600, 'root zookeeper'],
    ['lost_masters', 300, 'root docker'],
    ['lost_zookeeper', 600, 'root zookeeper'],
    ['managed_joins', 600, 'root'],
    ['mesos_pages', 300, 'root'],
    ['migration', 600, 'root docker zookeeper'],
    ['migration_faults', 300, 'root'],
    ['mistakes', 300, 'root'],
    ['mixed_team', 1200, 'root zookeeper', {'release': previous_release}],
    ['mounts', 300, 'root docker'],
    ['moved_tags', 300, 'root docker docker_28'],
    ['musl_client', 1800, 'root long', {'script': '../platforms/musl_client', 'downloads': true}],
    ['muster_api', 600, 'root docker'],
    ['name_server', 300, 'root debian_13'],
    ['native_confinement', 300, 'root', {'release': previous_release}],
    ['native_images', 300, 'root'],
    ['runtime_parity', 600, 'root docker'],
    ['network_filter', 300, 'root debian_13'],
    ['networks', 300, 'root'],
    ['no_router', 300, 'root debian_13'],
    ['openapi', 300, ''],
    ['operator_api', 300, 'root'],
    ['operator_events', 300, 'root'],
    ['operators', 300, 'root docker'],
    ['outages', 400, 'root'],
    ['open_clusters', 1800, 'root package long', {'script': '../package/open_clusters'}],
    ['over_ssh', 1800, 'root package long', {'script': '../package/over_ssh'}],
    ['own_zookeeper', 900, 'root package', {'script': '../package/own_zookeeper'}],
    ['owned_fields', 600, 'root'],
    ['people', 600, 'root zookeeper'],
    ['pipelines', 600, 'root docker docker_28'],
    ['previews', 600, 'root docker'],
    ['projects', 600, 'root docker'],
    ['placement', 300, 'root'],
    ['plugin_store', 300, ''],
    ['pods', 300, 'root'],
    ['pods_api', 300, ''],
    ['power_cuts', 1800, 'root package long', {'script': '../package/power_cuts'}],
    ['private_direct', 600, 'root docker zookeeper'],
    ['private_links', 300, 'root docker docker_28'],
    ['private_registry', 300, 'root docker docker_28'],
    ['private_story', 600, 'root docker zookeeper docker_28'],
    ['private_tunnel', 600, 'root zookeeper debian_13'],
    ['protocol_plugins', 300, 'root'],
    ['proxy', 300, 'root debian_13 haproxy_32'],
    ['proxy_https', 300, 'root debian_13 haproxy_32'],
    ['published_ports', 600, 'root zookeeper debian_13'],
    ['reboots', 600, 'root zookeeper'],
    ['role_checks', 600, 'root zookeeper'],
    ['refusals', 600, 'root docker'],
    ['release_0_4_data', 300, 'root docker', {'script': '../stored/projects'}],
    ['release_0_4_services', 600, 'root docker', {'script': '../stored/services'}],
    ['release_0_5_data', 300, 'root docker', {'script': '../stored/releases'}],
    ['release_0_6_data', 300, 'root docker', {'script': '../stored/native'}],
    ['release_story', 600, 'root docker zookeeper'],
    ['released_tasks', 300, 'root docker', {'script': '../stored/tasks'}],
    ['releases', 300, ''],
    ['reloading', 300, ''],
    ['remote_story', 300, 'root docker'],
    ['removed_files', 120, ''],
    ['residents', 600, 'root zookeeper'],
    ['resize', 300, 'root'],
    ['restrictions', 300, 'root docker'],
    ['rights', 300, 'root docker'],
    ['roles', 600, 'root docker'],
    ['grafana', 300, 'root long'],
    ['engine_test', 400, 'root docker'],
    ['full_hosts', 300, 'root docker'],
    ['runtime_switch', 300, 'root docker'],
    ['running_out', 600, 'root docker zookeeper'],
    ['scheduler', 300, 'root'],
    ['rollbacks', 300, 'root'],
    ['secret_files', 300, 'root docker docker_28'],
    ['secure', 600, 'root'],
    ['services_feed', 300, 'root'],
    ['services_story', 600, 'root docker zookeeper debian_13'],
    ['shop_story', 600, 'root zookeeper'],
    ['signing_in', 300, 'root'],
    ['site_defence', 300, 'root docker'],
    ['sites', 300, 'root debian_13 haproxy_32'],
    ['small_core', 600, 'root'],
    ['small_system', 600, 'root docker zookeeper', {'script': 'small_core', 'args': ['the_minimal_build_runs_the_story_of_2014']}],
    ['spreading', 300, 'root'],
    ['mount_snapshots', 600, 'root docker'],
    ['stock_confinement', 3600, 'root package long kernel', {'script': '../kernel/stock_confinement'}],
    ['space_drills', 3000, 'root docker long drills'],
    ['stock_kernel', 3600, 'root package long kernel', {'script': '../kernel/stock_kernel'}],
    ['strangers', 300, 'root'],
    ['story', 600, 'root docker docker_28'],
    ['postgres_archive', 3000, 'root docker long', {'script': '../package/postgres_archive', 'downloads': true}],
    ['postgres_faults', 3000, 'root docker long', {'script': '../package/postgres_faults', 'downloads': true}],
    ['standby', 4500, 'root package long', {'script': '../package/standby', 'args': ['address_and_database_survive_a_dead_host']}],
    ['standby_native', 4500, 'root package long', {'script': '../package/standby', 'args': ['the_database_follows_a_switch_of_runtimes'], 'env': ['MUSTER_TEST_RUNTIME=native']}],
    ['standby_short', 1200, 'root docker zookeeper', {'script': '../package/standby_short', 'downloads': true}],
    ['story_of_2014', 1200, 'root package'],
    ['task_containers', 300, 'root docker docker_28'],
    ['task_resolvers', 300, 'root docker docker_28'],
    ['task_usage', 300, 'root docker docker_28'],
    ['traefik', 300, 'root'],
    ['traffic_host', 300, 'root debian_13'],
    ['updating', 300, ''],
    ['users', 300, 'root docker docker_28'],
    ['v0_access', 300, 'root'],
    ['v0_drivers', 300, 'root'],
    ['v0_executors', 300, 'root'],
    ['v0_executors_go', 900, 'root'],
    ['v0_executors_secure', 300, 'root'],
    ['v0_framework_messages', 300, 'root'],
    ['views', 300, 'root'],
    ['visibility', 300, 'root docker'],
    ['volume_copies', 300, 'root debian_13'],
    ['volume_files', 300, 'root docker docker_28'],
    ['volume_freezes', 300, 'root docker docker_28'],
    ['volume_moves', 600, 'root docker debian_13'],
    ['volume_story', 900, 'root docker debian_13'],
    ['volumes', 300, 'root docker docker_28'],
    ['gateway_visitors', 300, 'root debian_13'],
    ['watching_story', 600, 'root zookeeper debian_13'],
    ['whole_release', 7200, 'root package long', {'script': '../package/whole_release'}],
    ['whole_releases', 900, 'root docker'],
    ['whole_view_v1', 900, 'root long', {'script': 'whole_view', 'args': ['v1'], 'downloads': true}],
    ['whole_view_v2', 1800, 'root long', {'script': 'whole_view', 'args': ['v2'], 'downloads': true}],
    ['without_apt', 3600, 'root docker long', {'script': '../platforms/without_apt', 'downloads': true}],
    ['without_root', 600, 'root zookeeper'],
    ['zk_access', 600, 'root zookeeper'],
    ['zk_ensemble', 600, 'root zookeeper'],
]

# CI runs these scripts with sanitizers. Each stands for the plugins that it tests, and no plugin may be missing.
sanitized_scripts = {
    'access': ['api_mesos', 'extension_acl_review', 'extension_file_access'],
    'certificate_orders': ['extension_certificates'],
    'changing_masters': ['extension_masters', 'registry_replicated_log'],
    'deployers': ['extension_approvals'],
    'external': ['containerizer_external'],
    'external_volumes': ['extension_volume_program'],
    'fetching': ['extension_fetcher'],
    'forwarding': ['extension_forward'],
    'ha_images': ['extension_images'],
    'ha_secrets': ['api_secrets', 'election_zk', 'extension_state_check', 'registry_zk'],
    'jobs_beside': ['api_jobs', 'framework_jobs'],
    'host_credentials': ['extension_identities'],
    'lost_cluster': ['extension_backups'],
    'operator_api': ['api_mesos_v1'],
    'owned_fields': ['extension_autoscale'],
    'people': ['extension_people', 'extension_store'],
    'floating': ['extension_floating'],
    'running_out': ['extension_supplies'],
    'pipelines': ['extension_folders', 'extension_turns'],
    'projects': ['extension_projects'],
    'secure': ['extension_client', 'extension_join_server'],
    'story': ['api_marathon', 'containerizer_docker', 'containerizer_mesos', 'election_in_memory', 'framework_apps'],
    'task_usage': ['extension_usage'],
    'ha_command_line': ['api_muster', 'registry_in_memory'],
    'v0_framework_messages': ['api_mesos_v0'],
    'watching_story': ['api_services', 'api_traffic', 'extension_alerts', 'extension_history', 'extension_judge', 'extension_logs'],
}
sanitized_plugins = ['api_ui'] # by page_failover, in tests/ui
foreach row : scripts
    sanitized_plugins += sanitized_scripts.get(row[0], [])
endforeach
foreach name, _ : plugin_list
    assert(name in sanitized_plugins or name.endswith('_skeleton'), 'Add the plugin ' + name + ' to sanitized_scripts.')
endforeach

python = find_program('/usr/bin/python3', 'python3') # the first in PATH may be a wrapper that is slow to start
all_plugins = [extension_skeleton]
foreach name, target : plugin_targets
    all_plugins += target
endforeach
script_needs = [muster, build_name, muster_container, muster_names, muster_volume, all_plugins]

# The parts of api/traffic that drive HAProxy and write the rules of the private network, as programs.
if dep_cmocka.found() and 'api_traffic' in plugin_parts
    foreach name : ['proxy_driver', 'filter_driver']
        script_needs += executable(name, name + '.c', sanitizer_hooks, include_directories: include_directories('../../plugins/api/traffic'),
            link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common])
    endforeach
endif

# API plugins for tests: `tunnel` connects a test with an agent through the leading master, `echo` sends everything back,
# and `resolver` gives tasks a name server. `field_paint` becomes an extension only under another file name.
if not get_option('static_plugins')
    foreach name : ['api_tunnel', 'api_echo', 'api_resolver', 'field_paint']
        script_needs += shared_module(name, 'plugins' / name + '.c', name_prefix: '', include_directories: inc_plugins, link_with: libmuster,
            link_args: plugin_link_args, dependencies: dep_common, gnu_symbol_visibility: 'hidden')
    endforeach
endif

with_dockerd = find_program('with-dockerd')
with_zookeeper = find_program('with-zookeeper')
own_network = find_program('with-own-network')
has_zk_plugins = 'election_zk' in plugin_targets and 'registry_zk' in plugin_targets
foreach row : scripts
    suites = row[2].split()
    suites += row[0] in sanitized_scripts ? ['asan'] : []
    options = row.get(3, {})
    if ('zookeeper' in suites and not has_zk_plugins) or ('docker' in suites and 'containerizer_docker' not in plugin_targets)
        continue
    endif
    if sanitizing and row[0] in ['bare_runners', 'engine_test', 'without_apt'] # such binaries do not contain their libraries; the last test builds its own
        continue
    endif
    command = [python.full_path(), meson.current_source_dir() / options.get('script', row[0]) + '.py', options.get('args', [])]
    script = [command[0], command[1]]
    if 'release' in options
        # Meson names this build's libraries in LD_LIBRARY_PATH, and the older programs would load them instead of their own.
        command = ['sh', '-c', 'unset LD_LIBRARY_PATH && MUSTER_TEST_OLD_BINARY=$("$0" "$1" "$2") && export MUSTER_TEST_OLD_BINARY && shift 2 && exec "$@"',
            files('released'), meson.project_build_root(), options['release'], command]
    endif
    if 'zookeeper' in suites
        command = ['root' in suites ? [] : '--anywhere', options.get('servers', '1'), command]
    endif
    env = ['PYTHONDONTWRITEBYTECODE=1'] + options.get('env', [])
    if 'package' in suites
        # The script builds the Debian package, and makes its own hosts.
        program = python
        command = [command[1], command[2]]
    else
        env += ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'MUSTER_TEST_PLUGINS=' + meson.current_build_dir()]
        program = 'zookeeper' in suites ? with_zookeeper : own_network
    endif
    if 'docker' in suites
        command = ['zookeeper' in suites ? files('with-zookeeper') : [], command]
        program = with_dockerd
    endif
    if 'downloads' in options
        # The wrappers leave the script no way to Debian's mirror.
        command = ['-c', '"$0" "$1" --download && shift && exec "$@"', script, program.full_path(), command]
        program = find_program('sh')
    endif
    # The longest tests begin first, so that no long test runs alone at the end.
    test(row[0], program, args: command, suite: ['integration'] + suites, timeout: row[1], priority: row[1], env: env,
        depends: 'package' in suites ? [] : script_needs)
endforeach

# Tests with a real Docker engine. Without an engine a test is skipped (77), or fails when MU_REQUIRE names what is missing.
if dep_cmocka.found() and 'docker' in get_option('integration') and 'containerizer_docker' in plugin_targets
    docker_engine = executable('docker_engine', 'docker_engine.c', 'dockerd.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    docker_crash = executable('docker_crash', 'docker_crash.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    test('docker_crash', find_program('with-dockerd'),
        args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_crash,
            plugin_targets['containerizer_docker']],
        depends: plugin_targets['containerizer_docker'], suite: ['integration', 'root', 'docker', 'docker_28'], timeout: 300)
    docker_pull = executable('docker_pull', 'docker_pull.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    test('docker_pull', find_program('with-dockerd'),
        args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET" "$2"', docker_pull,
            plugin_targets['containerizer_docker'], files('small-registry')],
        depends: plugin_targets['containerizer_docker'], suite: ['integration', 'root', 'docker', 'docker_28'], timeout: 300)
    docker_exec = executable('docker_exec', 'docker_exec.c', 'dockerd.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    foreach variant : [['', ''], ['_live_restore', '--live-restore']]
        test('docker_exec_on_engine' + variant[0], find_program('with-dockerd'),
            args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_exec,
                plugin_targets['containerizer_docker']],
            depends: plugin_targets['containerizer_docker'], suite: ['integration', 'root', 'docker', 'docker_28'], timeout: 300,
            env: ['MUSTER_TEST_DOCKERD_ARGS=' + variant[1]])
        test('docker_on_engine' + variant[0], find_program('with-dockerd'),
            args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_engine,
                plugin_targets['containerizer_docker']],
            depends: plugin_targets['containerizer_docker'], suite: ['integration', 'root', 'docker', 'docker_28'], timeout: 300,
            env: ['MUSTER_TEST_DOCKERD_ARGS=' + variant[1]])
    endforeach
endif

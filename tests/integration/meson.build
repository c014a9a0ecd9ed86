# Four tests run at the same time, because they mostly wait. Each test has its own namespaces, so it sees only its own ports,
# processes and mounts. The longest tests begin first, so that no long test runs alone at the end.
long_tests = ['versions', 'crashes', 'loading', 'ha_story', 'ha_story_log', 'ha_log', 'ha_log_waits', 'ha_log_network', 'ha_network', 'ha_sessions',
    'ha_log_disk', 'ha_log_size', 'ha_clock', 'ha_chaos', 'ha_chaos_log', 'ha_tls', 'ha_passwords', 'agent_channels', 'lost_zookeeper', 'zk_access']

# Tests with a real Docker engine. Without an engine a test is skipped (77), or fails when MU_REQUIRE names what is missing.
if dep_cmocka.found() and 'docker' in get_option('integration') and 'containerizer_docker' in plugin_targets
    docker_engine = executable('docker_engine', 'docker_engine.c', 'dockerd.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    docker_crash = executable('docker_crash', 'docker_crash.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    test('docker_crash', find_program('with-dockerd'),
        args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_crash,
            plugin_targets['containerizer_docker']],
        depends: plugin_targets['containerizer_docker'], suite: 'integration', timeout: 300)
    docker_pull = executable('docker_pull', 'docker_pull.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    test('docker_pull', find_program('with-dockerd'),
        args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET" "$2"', docker_pull,
            plugin_targets['containerizer_docker'], files('small-registry')],
        depends: plugin_targets['containerizer_docker'], suite: 'integration', timeout: 300)
    docker_exec = executable('docker_exec', 'docker_exec.c', 'dockerd.c', link_with: contract_world, dependencies: [test_dep, dep_dl])
    foreach variant : [['', ''], ['_live_restore', '--live-restore']]
        test('docker_exec_on_engine' + variant[0], find_program('with-dockerd'),
            args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_exec,
                plugin_targets['containerizer_docker']],
            depends: plugin_targets['containerizer_docker'], suite: 'integration', timeout: 300,
            env: ['MUSTER_TEST_DOCKERD_ARGS=' + variant[1]])
        test('docker_on_engine' + variant[0], find_program('with-dockerd'),
            args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', docker_engine,
                plugin_targets['containerizer_docker']],
            depends: plugin_targets['containerizer_docker'], suite: 'integration', timeout: 300,
            env: ['MUSTER_TEST_DOCKERD_ARGS=' + variant[1]])
    endforeach
endif

own_network = find_program('with-own-network')

# These tests run the executable as a user does. When run by hand without with-dockerd, the scripts test only native tasks.
python = find_program('/usr/bin/python3', 'python3') # the first in PATH may be a wrapper that is slow to start
all_plugins = [extension_skeleton]
foreach name, target : plugin_targets
    all_plugins += target
endforeach
foreach script, timeout_s : {'story': 600, 'examples': 300, 'checks': 300, 'definitions': 600, 'refusals': 600, 'operators': 300, 'muster_api': 600, 'access': 300, 'visibility': 300, 'task_usage': 300, 'dashboards': 120, 'volumes': 300, 'restrictions': 300, 'jobs_beside': 300, 'lost_masters': 300, 'crashes': 900, 'remote_story': 300}
    script_args = [python.full_path(), meson.current_source_dir() / script + '.py']
    test(script, find_program('with-dockerd'), args: script_args, suite: 'integration', timeout: timeout_s, priority: script in long_tests ? 1 : 0,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

# These tests need no engine. `command_line` tests the commands for users, and `scheduler` runs beside a mock of a Mesos master.
foreach script : ['alerts', 'app_executors', 'applying', 'callbacks_tls', 'certificate_orders', 'command_line', 'compose', 'compose_volumes', 'confinement', 'draining', 'dead_hosts', 'executors', 'expose', 'external', 'fetching', 'first_app', 'framework_plugins', 'frameworks', 'image_store', 'job_commands', 'jobs', 'migration_faults', 'native_images', 'operator_api', 'operator_events', 'pods', 'releases', 'resize', 'scheduler',
                  'placement', 'plugin_store', 'protocol_plugins', 'reloading', 'services_feed', 'signing_in', 'small_core', 'traefik', 'traffic_host', 'updating', 'v0_access', 'v0_drivers', 'v0_executors', 'v0_executors_secure', 'v0_framework_messages', 'views']
    test(script, own_network, args: [python.full_path(), meson.current_source_dir() / script + '.py'], suite: 'integration', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

test('name_server', own_network, args: [python.full_path(), meson.current_source_dir() / 'name_server.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: muster_names)
test('volume_copies', own_network, args: [python.full_path(), meson.current_source_dir() / 'volume_copies.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: muster_volume)

# The part of api/traffic that drives HAProxy, with a real HAProxy.
if dep_cmocka.found() and 'api_traffic' in plugin_parts
    proxy_driver = executable('proxy_driver', 'proxy_driver.c', include_directories: include_directories('../../plugins/api/traffic'),
        link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common])
    test('sites', own_network, args: [python.full_path(), meson.current_source_dir() / 'sites.py'], suite: 'integration', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: proxy_driver)
    test('proxy', own_network, args: [python.full_path(), meson.current_source_dir() / 'proxy.py'], suite: 'integration', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: proxy_driver)
    test('proxy_https', own_network, args: [python.full_path(), meson.current_source_dir() / 'proxy_https.py'], suite: 'integration', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: proxy_driver)
    # The rules of the private network, with real packets.
    filter_driver = executable('filter_driver', 'filter_driver.c', include_directories: include_directories('../../plugins/api/traffic'),
        link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common])
    test('network_filter', own_network, args: [python.full_path(), meson.current_source_dir() / 'network_filter.py'], suite: 'integration', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: filter_driver)
endif

# The first run compiles the client, which takes minutes on a busy machine.
foreach script : ['frameworks_go', 'v0_executors_go']
    test(script, own_network, args: [python.full_path(), meson.current_source_dir() / script + '.py'], suite: 'integration', timeout: 900,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

# Agents that lack the plugins for executors.
test('executor_plugins', own_network, args: [python.full_path(), meson.current_source_dir() / 'executor_plugins.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

# The same images and apps under both containerizers.
test('docker_and_native', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'docker_and_native.py'],
    suite: 'integration', timeout: 600, env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

# Containers inside the containers of tasks, and the terminals of tasks, native and in Docker.
foreach script : ['agent_operator_api', 'task_containers']
    test(script, find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / script + '.py'],
        suite: 'integration', timeout: 300, env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

# The most expensive request bodies, on a master with little memory. Meson's default for MALLOC_PERTURB_ would fill every allocation, which
# makes this test several times slower.
test('large_bodies', own_network, args: [python.full_path(), meson.current_source_dir() / 'large_bodies.py'], suite: 'integration', timeout: 900,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1', 'MALLOC_PERTURB_=0'], depends: [muster, all_plugins])

# Pods through Marathon's API and the commands, natively.
test('pods_api', own_network, args: [python.full_path(), meson.current_source_dir() / 'pods_api.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

test('lent_volumes', find_program('with-own-network'), suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'lent_volumes.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

test('volume_freezes', find_program('with-dockerd'), suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'volume_freezes.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

test('volume_files', find_program('with-dockerd'), suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'volume_files.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

# The kept data of deleted apps. The small disks of the test disappear with its namespaces.
test('kept_volumes', find_program('with-own-network'), suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'kept_volumes.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

# External volumes, natively and in Docker. All mounts of the test disappear with its namespaces.
foreach run : [['external_volumes', 'with-own-network', []], ['external_volumes_docker', 'with-dockerd', ['a_docker_container_has_the_volume']]]
    test(run[0], find_program(run[1]), suite: 'integration', timeout: 300,
        args: [python.full_path(), meson.current_source_dir() / 'external_volumes.py', run[2]],
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

test('agent_extensions', find_program('with-own-network'), suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'agent_extensions.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

# Volumes that lead into each other, and what a deletion says about them. Both tests also run the version that did neither.
foreach run : [['mounts', 'with-dockerd'], ['deletions', 'with-own-network']]
    test(run[0], find_program(run[1]), suite: 'integration', timeout: 1200,
        args: ['sh', '-c', 'MUSTER_TEST_OLD_BINARY=$("$0" "$1" ddc266ff) && export MUSTER_TEST_OLD_BINARY && exec "$2" "$3"',
            files('released'), meson.project_build_root(), python.full_path(), meson.current_source_dir() / run[0] + '.py'],
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

test('users', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'users.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: [muster, muster_container, all_plugins])

test('roles', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'roles.py'], suite: 'integration', timeout: 600,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: [muster, muster_container, all_plugins])

test('rights', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'rights.py'], suite: 'integration', timeout: 300,
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: [muster, muster_container, all_plugins])

# Container networks. Their bridges and rules are in a network of the test's own.
test('networks', own_network, suite: 'integration', timeout: 300,
    args: [python.full_path(), meson.current_source_dir() / 'networks.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, all_plugins])

test('lost_cluster', own_network, suite: 'integration', timeout: 600,
    args: [python.full_path(), meson.current_source_dir() / 'lost_cluster.py'],
    env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
    depends: [muster, muster_container, muster_volume, all_plugins])

# `muster init`, and what an untrusted client can do. The test runs in its own network, with the default ports.
foreach script : ['secure'] + ('election_zk' in plugin_targets ? ['changing_masters', 'managed_joins'] : [])
    test(script, own_network, suite: 'integration', timeout: 600,
        args: [python.full_path(), meson.current_source_dir() / script + '.py'],
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
endforeach

if 'containerizer_docker' in plugin_targets
    test('volume_story', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'volume_story.py'],
        suite: 'integration', timeout: 900, priority: 1, env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
    foreach script : ['fetching_ahead', 'loading', 'moved_tags', 'private_links', 'private_registry', 'secret_files']
        test(script, find_program('with-dockerd'),
            args: [python.full_path(), meson.current_source_dir() / script + '.py'], suite: 'integration', timeout: 300, priority: script in long_tests ? 1 : 0,
            env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
            depends: [muster, muster_container, all_plugins])
    endforeach
endif

# API plugins for tests: `tunnel` connects a test with an agent through the leading master, and `echo` sends everything back.
tunnel = []
echo = []
if not get_option('static_plugins')
    tunnel = shared_module('api_tunnel', 'plugins/api_tunnel.c', name_prefix: '', include_directories: inc_plugins, link_with: libmuster,
        link_args: plugin_link_args, dependencies: dep_common, gnu_symbol_visibility: 'hidden')
    echo = shared_module('api_echo', 'plugins/api_echo.c', name_prefix: '', include_directories: inc_plugins, link_with: libmuster,
        link_args: plugin_link_args, dependencies: dep_common, gnu_symbol_visibility: 'hidden')
    if 'containerizer_docker' in plugin_targets and 'containerizer_external' in plugin_targets
        resolver = shared_module('api_resolver', 'plugins/api_resolver.c', name_prefix: '', include_directories: inc_plugins, link_with: libmuster,
            link_args: plugin_link_args, dependencies: dep_common, gnu_symbol_visibility: 'hidden')
        test('task_resolvers', find_program('with-dockerd'), args: [python.full_path(), meson.current_source_dir() / 'task_resolvers.py'], suite: 'integration', timeout: 300,
            env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'MUSTER_TEST_PLUGINS=' + meson.current_build_dir(), 'PYTHONDONTWRITEBYTECODE=1'],
            depends: [muster, muster_container, all_plugins, resolver])
    endif
endif

if 'registry_replicated_log' in plugin_targets
    # `versions` also runs the released version, which is built once into the build directory.
    test('versions', own_network, suite: 'integration', timeout: 1200, priority: 1,
        args: ['sh', '-c', 'MUSTER_TEST_OLD_BINARY=$("$0" "$1" 9420823) && export MUSTER_TEST_OLD_BINARY && exec "$2" "$3"',
            files('released'), meson.project_build_root(), python.full_path(), meson.current_source_dir() / 'versions.py'],
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'MUSTER_TEST_PLUGINS=' + meson.current_build_dir(),
            'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins, tunnel])
    test('removed_files', own_network, args: [python.full_path(), meson.current_source_dir() / 'removed_files.py'], suite: 'integration', timeout: 120,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, all_plugins])
    test('log_tool', own_network, args: [python.full_path(), meson.current_source_dir() / 'log_tool.py'], suite: 'integration', timeout: 120,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, all_plugins])
endif

# Several masters, beside real ZooKeeper servers; some tests also have a Docker engine. ha_chaos runs only briefly here. Its first argument sets the duration.
zookeeper = files('with-zookeeper')
ha_env = ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'MUSTER_TEST_PLUGINS=' + meson.current_build_dir(),
    'PYTHONDONTWRITEBYTECODE=1']
ha_runs = [ # name, script, arguments, beside an engine
    ['ha_story', 'ha_story', [], true],
    ['ha_story_log', 'ha_story', ['replicated_log'], true],
    ['ha_health', 'ha_health', [], false],
    ['ha_scheduler', 'ha_scheduler', [], false],
    ['drain_under_load', 'drain_under_load', [], false],
    ['reboots', 'reboots', [], false],
    ['residents', 'residents', [], false],
    ['ha_frameworks', 'ha_frameworks', [], false],
    ['ha_v0_drivers', 'ha_v0_drivers', [], false],
    ['ha_command_line', 'ha_command_line', [], false],
    ['ha_muster_api', 'ha_muster_api', [], false],
    ['ha_secrets', 'ha_secrets', [], false],
    ['ha_backups', 'ha_backups', [], false],
    ['ha_images', 'ha_images', [], true],
    ['building', 'building', [], true],
    ['ha_network', 'ha_network', [], false],
    ['agent_channels', 'channels', [], false],
    ['ha_streams', 'ha_streams', [], false],
    ['ha_access', 'ha_access', [], false],
    ['people', 'people', [], false],
    ['ha_tls', 'ha_tls', [], false],
    ['ha_secure', 'ha_secure', [], true],
    ['ha_reach', 'ha_reach', [], false],
    ['ha_passwords', 'ha_passwords', [], false],
    ['without_root', 'without_root', [], false],
    ['ha_clock', 'ha_clock', [], false],
    ['ha_sessions', 'ha_sessions', [], false],
    ['ha_log', 'ha_log', [], false],
    ['ha_log_disk', 'ha_log_disk', [], false],
    ['ha_log_network', 'ha_log_network', [], false],
    ['ha_log_waits', 'ha_log_waits', [], false],
    ['ha_log_size', 'ha_log_size', [], false],
    ['ha_chaos', 'ha_chaos', ['30'], true],
    ['ha_chaos_log', 'ha_chaos', ['20', '501', '3', '1', 'replicated_log'], true],
]
# Tests that disturb ZooKeeper, or the way to it, get three servers. The others get one, which takes a fourth of the processor time.
ensemble_tests = ['ha_story', 'ha_story_log', 'ha_network', 'ha_secure', 'ha_sessions', 'ha_log_network', 'ha_chaos', 'ha_chaos_log']
if 'election_zk' in plugin_targets and 'registry_zk' in plugin_targets
    foreach run : ha_runs
        command = [run[0] in ensemble_tests ? '3' : '1', python.full_path(), meson.current_source_dir() / run[1] + '.py', run[2]]
        test(run[0], run[3] ? find_program('with-dockerd') : find_program('with-zookeeper'), args: run[3] ? [zookeeper, command] : command,
            suite: 'integration', timeout: 600, priority: run[0] in long_tests ? 1 : 0, env: ha_env, depends: [muster, muster_container, all_plugins, tunnel, echo])
    endforeach
    # This test builds the Debian package first.
    test('story_of_2014', python, args: files('story_of_2014.py'), suite: 'integration', timeout: 1200, priority: 1, env: ['PYTHONDONTWRITEBYTECODE=1'])
    # So does this one. Its long form also builds the package of a release, once.
    test('cluster_life', python, args: files('../package/cluster_life.py'), suite: 'integration', timeout: 1800, priority: 1, env: ['PYTHONDONTWRITEBYTECODE=1'])
    test('first_year', python, args: files('../package/first_year.py'), suite: 'integration', timeout: 1800, priority: 1, env: ['PYTHONDONTWRITEBYTECODE=1'])
    test('own_zookeeper', python, args: files('../package/own_zookeeper.py'), suite: 'integration', timeout: 900, env: ['PYTHONDONTWRITEBYTECODE=1'])
    foreach script : ['full_disk', 'lost_majority', 'lost_zookeeper', 'zk_access', 'zk_ensemble']
        test(script, find_program('with-zookeeper'), args: ['1', python.full_path(), meson.current_source_dir() / script + '.py'],
            suite: 'integration', timeout: 600, priority: script in long_tests ? 1 : 0, env: ha_env, depends: [muster, muster_container, all_plugins])
    endforeach
    test('backup', find_program('with-zookeeper'), args: ['1', python.full_path(), meson.current_source_dir() / 'backup.py'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('migration', find_program('with-dockerd'), args: [zookeeper, '1', python.full_path(), meson.current_source_dir() / 'migration.py'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('services_story', find_program('with-dockerd'), args: [zookeeper, '1', python.full_path(), meson.current_source_dir() / 'services_story.py'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('https_story', zookeeper, args: ['1', python.full_path(), meson.current_source_dir() / 'https_story.py'],
        suite: 'integration', timeout: 600, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('private_tunnel', zookeeper, args: ['1', python.full_path(), meson.current_source_dir() / 'private_tunnel.py'],
        suite: 'integration', timeout: 600, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('published_ports', zookeeper, args: ['1', python.full_path(), meson.current_source_dir() / 'published_ports.py'],
        suite: 'integration', timeout: 600, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('watching_story', zookeeper, args: ['1', python.full_path(), meson.current_source_dir() / 'watching_story.py'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    test('shop_story', zookeeper, args: ['1', python.full_path(), meson.current_source_dir() / 'shop_story.py'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    foreach story : ['release_story', 'compose_story', 'private_story']
        test(story, find_program('with-dockerd'), args: [zookeeper, '1', python.full_path(), meson.current_source_dir() / story + '.py'],
            suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    endforeach
    test('compose_projects', find_program('with-dockerd'), args: [zookeeper, '1', python.full_path(), meson.current_source_dir() / 'compose_projects.py', 'orders'],
        suite: 'integration', timeout: 600, priority: 1, env: ha_env, depends: [muster, muster_container, all_plugins])
    foreach run : [['ha_log_versions', '9420823'], ['last_release', 'ddc266ff'], ['release_0_2', '22b7807b']]
        test(run[0], find_program('with-zookeeper'), suite: 'integration', timeout: 1200, priority: 1,
            args: ['1', 'sh', '-c', 'MUSTER_TEST_OLD_BINARY=$("$0" "$1" "$2") && export MUSTER_TEST_OLD_BINARY && exec "$3" "$4"',
                files('released'), meson.project_build_root(), run[1], python.full_path(), meson.current_source_dir() / run[0] + '.py'],
            env: ha_env, depends: [muster, muster_container, all_plugins])
    endforeach
endif

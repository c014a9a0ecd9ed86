# The program muster-contract has one suite per plugin kind. It runs on every plugin that was built. main.c explains the arguments.
if dep_cmocka.found()
    contract_world = static_library('contract_world', 'containers.c', 'containerizer_docker.c', 'containerizer_external.c', 'containerizer_mesos.c',
        'containerizer_other.c', 'contract_kit.c', 'programs.c', 'report.c', dependencies: test_dep)
    contract = executable('muster-contract', 'main.c', 'election.c', 'registry.c', 'registry_safety.c', 'runner.c', 'stores.c', 'containerizer.c', 'containerizer_exec.c',
        'containerizer_terminal.c', 'containerizer_model.c', 'election_model.c', 'http_faults.c', 'registry_model.c', 'sequences.c', link_with: contract_world, dependencies: [test_dep, dep_dl], install: true)
endif
if dep_cmocka.found() and has_tests
    # The time limit is for a busy machine. The seed is fixed, so that a failure can be repeated.
    patience = ['timeout=120', 'random=1', 'seed=1']
    tested_elsewhere = 'skip=abilities_without_tests' # by the integration tests
    # Only root can test users.
    as_anybody = ['-c', 'set -f; exec "$0" "$@" $([ "$(id -u)" = 0 ] || echo "skip=*_the_tasks_user")', contract]
    # [kind, plugin, name of the run, arguments]
    contract_runs = [
        ['election', 'in_memory', '', []],
        ['election', 'in_memory', '_virtual', ['virtual']],
        ['registry', 'in_memory', '', []],
        ['registry', 'in_memory', '_virtual', ['virtual']],
        ['registry', 'replicated_log', '', ['durable']],
    ]
    foreach run : contract_runs
        plugin = run[0] + '_' + run[1]
        if plugin in plugin_targets
            test(plugin + run[2], contract, args: [plugin_targets[plugin], run[3], patience],
                depends: plugin_targets[plugin], suite: run[1] == 'replicated_log' ? ['contract', 'threads'] : 'contract', timeout: 120)
        endif
    endforeach
    # A commit to ZooKeeper waits as long as the server is paused. lease= keeps that pause short.
    foreach run : [['election', []], ['registry', ['durable', 'lease=4']]]
        plugin = run[0] + '_zk'
        if plugin in plugin_targets
            test(plugin, find_program('../integration/with-zookeeper'),
                args: ['--anywhere', 'sh', '-c', 'exec "$0" "$@" --zk=zk://$MUSTER_TEST_ZK/contract@ "pause=python3 $MUSTER_TEST_ZK_CONTROL freeze" "resume=python3 $MUSTER_TEST_ZK_CONTROL resume"',
                    contract, plugin_targets[plugin], patience] + run[1],
                depends: plugin_targets[plugin], suite: ['contract', 'zookeeper'], timeout: 400, env: ['PYTHONDONTWRITEBYTECODE=1'])
        endif
    endforeach
    if 'registry_replicated_log' in plugin_targets
        test('replicated_log', executable('contract_replicated_log', 'replicated_log.c', link_with: contract_world, dependencies: [test_dep, dep_dl]),
            args: plugin_targets['registry_replicated_log'], suite: ['contract', 'threads'], timeout: 120)
    endif
    # These suites run real containers. Without a Docker engine, with-dockerd skips its test, or fails it if MU_REQUIRE contains "docker".
    foreach name, suffix : {'containerizer': '', 'exec': '_exec', 'terminal': '_terminal'}
        variant = suffix == '' ? [] : ['variant']
        own = [patience, suffix == '' ? tested_elsewhere : []]
        if 'containerizer_docker' in plugin_targets
            test('containerizer_docker' + suffix, find_program('../integration/with-dockerd'),
                args: ['sh', '-c', '"$0" "$@" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"',
                    contract, plugin_targets['containerizer_docker'], 'suite=' + name, own],
                depends: plugin_targets['containerizer_docker'], suite: ['contract', 'root', 'docker', 'docker_28'] + variant, timeout: 300)
        endif
        if 'containerizer_mesos' in plugin_targets
            helper_arg = '--launcher_dir=@0@'.format(meson.project_build_root())
            program = suffix == '' ? contract : find_program('sh')
            first_args = suffix == '' ? [] : as_anybody
            test('containerizer_mesos' + suffix, program,
                args: [first_args, plugin_targets['containerizer_mesos'], 'suite=' + name, own, helper_arg],
                depends: [plugin_targets['containerizer_mesos'], muster_container], suite: ['contract', 'threads'], timeout: 120)
            test('containerizer_mesos_posix' + suffix, program,
                args: [first_args, plugin_targets['containerizer_mesos'], 'suite=' + name, own, helper_arg, '--launcher=posix'], env: ['MU_NATIVE_POSIX=1'],
                depends: [plugin_targets['containerizer_mesos'], muster_container], suite: ['contract', 'threads'] + variant, timeout: 120)
        endif
    endforeach
    if 'containerizer_docker' in plugin_targets
        test('containerizer_docker_model', find_program('../integration/with-dockerd'),
            args: ['sh', '-c', '"$0" "$@" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"', contract, plugin_targets['containerizer_docker'], 'suite=model', patience],
            depends: plugin_targets['containerizer_docker'], suite: ['contract', 'root', 'docker', 'docker_28', 'variant'], timeout: 300)
    endif
    if 'containerizer_mesos' in plugin_targets
        test('containerizer_mesos_model', contract, args: [plugin_targets['containerizer_mesos'], 'suite=model', patience, helper_arg],
            depends: [plugin_targets['containerizer_mesos'], muster_container], suite: ['contract', 'root'], timeout: 300)
    endif
    if 'containerizer_external' in plugin_targets
        sample = ['--external_format=json', '--containerizer_path=@0@'.format(meson.project_source_root() / 'docs/examples/external-containerizer')]
        test('containerizer_external_model', contract, depends: plugin_targets['containerizer_external'],
            args: [plugin_targets['containerizer_external'], 'suite=model', patience, sample], suite: ['contract', 'root', 'variant'], timeout: 300)
        test('containerizer_external', contract, depends: plugin_targets['containerizer_external'],
            args: [plugin_targets['containerizer_external'], 'suite=containerizer', patience, tested_elsewhere, sample],
            suite: 'contract', timeout: 120)
    endif
endif

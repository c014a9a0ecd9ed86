# One suite per plugin kind, run on every implementation that was built. contract_kit.h explains the arguments.
if dep_cmocka.found()
    contract_exe = {}
    contract_world = static_library('contract_world', 'containers.c', 'containerizer_docker.c', 'containerizer_external.c', 'containerizer_mesos.c', 'contract_kit.c', 'programs.c',
        dependencies: test_dep)
    foreach kind, helpers : {'election': [], 'registry': ['stores.c'], 'replicated_log': []}
        contract_exe += {kind: executable('contract_' + kind, kind + '.c', helpers, link_with: contract_world,
            dependencies: [test_dep, dep_dl])}
    endforeach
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
            test(plugin + run[2], contract_exe[run[0]], args: [plugin_targets[plugin], run[3]],
                depends: plugin_targets[plugin], suite: 'contract', timeout: 120)
        endif
    endforeach
    foreach run : [['election', []], ['registry', ['durable']]]
        plugin = run[0] + '_zk'
        if plugin in plugin_targets
            test(plugin, find_program('../integration/with-zookeeper'),
                args: ['sh', '-c', 'exec "$0" "$@" --zk=zk://$MUSTER_TEST_ZK/contract@', contract_exe[run[0]], plugin_targets[plugin]] + run[1],
                depends: plugin_targets[plugin], suite: 'contract', timeout: 180, env: ['PYTHONDONTWRITEBYTECODE=1'])
        endif
    endforeach
    if 'registry_replicated_log' in plugin_targets
        test('replicated_log', contract_exe['replicated_log'], args: plugin_targets['registry_replicated_log'],
            suite: 'contract', timeout: 120)
    endif
    # These suites run real containers. Without a Docker engine, with-dockerd skips its test, or fails it if MU_REQUIRE contains "docker".
    foreach name : ['containerizer', 'containerizer_exec', 'containerizer_terminal']
        contract_exe += {name: executable('contract_' + name, name + '.c', link_with: contract_world,
            dependencies: [test_dep, dep_dl])}
        suffix = name.substring(13)
        if 'containerizer_docker' in plugin_targets
            test('containerizer_docker' + suffix, find_program('../integration/with-dockerd'),
                args: ['sh', '-c', '"$0" "$1" --docker_socket="$MUSTER_TEST_DOCKER_SOCKET"',
                    contract_exe[name], plugin_targets['containerizer_docker']],
                depends: plugin_targets['containerizer_docker'], suite: 'contract', timeout: 300)
        endif
        if 'containerizer_mesos' in plugin_targets
            helper_arg = '--launcher_dir=@0@'.format(meson.project_build_root())
            test('containerizer_mesos' + suffix, contract_exe[name],
                args: [plugin_targets['containerizer_mesos'], helper_arg],
                depends: [plugin_targets['containerizer_mesos'], muster_container], suite: 'contract', timeout: 120)
            test('containerizer_mesos_posix' + suffix, contract_exe[name],
                args: [plugin_targets['containerizer_mesos'], helper_arg, '--launcher=posix'], env: ['MU_NATIVE_POSIX=1'],
                depends: [plugin_targets['containerizer_mesos'], muster_container], suite: 'contract', timeout: 120)
        endif
    endforeach
    if 'containerizer_external' in plugin_targets
        test('containerizer_external', contract_exe['containerizer'], depends: plugin_targets['containerizer_external'],
            args: [plugin_targets['containerizer_external'], '--external_format=json',
                '--containerizer_path=@0@'.format(meson.project_source_root() / 'tests/lib/external-containerizer')],
            suite: 'contract', timeout: 120)
    endif
endif

if dep_cmocka.found()
    test('zk_url', executable('test_zk_url', 'test_zk_url.c', zk_url_source, include_directories: inc_plugins, dependencies: test_dep),
        suite: 'unit', timeout: 30)
    test('zk_protocol', executable('test_zk_protocol', 'test_zk_protocol.c', zk_protocol_source, include_directories: inc_plugins, dependencies: test_dep),
        suite: 'unit', timeout: 30)
    election_kit = static_library('election_kit', 'election_kit.c', include_directories: inc_plugins, dependencies: test_dep)
    foreach name : ['zk_election', 'zk_lease', 'zk_members']
        test(name, executable('test_' + name, 'test_' + name + '.c', include_directories: inc_plugins,
            link_with: [election_kit, plugin_parts['election_zk']],
            dependencies: [test_dep, dep_jansson]), suite: 'unit', timeout: 60)
    endforeach
    test('zk_servers', executable('test_zk_servers', 'test_zk_servers.c', dependencies: [test_dep, dep_zk_session]), suite: 'unit', timeout: 60)
    test('zk_session', find_program('../../integration/with-zookeeper'),
        args: executable('test_zk_session', 'look_ups.c', 'session_kit.c', 'test_zk_session.c', dependencies: [test_dep, dep_zk_session]),
        suite: 'contract', timeout: 180, env: ['PYTHONDONTWRITEBYTECODE=1'])
endif

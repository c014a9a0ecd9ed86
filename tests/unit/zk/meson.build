if dep_cmocka.found()
    foreach name, args : {'zk_url': [], 'zk_url_secure': ['-DHAVE_OPENSSL_H', '-DHAVE_CYRUS_SASL_H']}
        test(name, executable('test_' + name, 'test_zk_url.c', zk_url_source, c_args: args, include_directories: inc_plugins, dependencies: test_dep),
            suite: 'unit', timeout: 30)
    endforeach
    election_kit = static_library('election_kit', 'election_kit.c', include_directories: inc_plugins, dependencies: test_dep)
    foreach name : ['zk_codec', 'zk_election', 'zk_lease', 'zk_members']
        test(name, executable('test_' + name, 'test_' + name + '.c', include_directories: inc_plugins,
            link_with: [election_kit, plugin_parts['election_zk']],
            dependencies: [test_dep, dep_jansson]), suite: 'unit', timeout: 60)
    endforeach
endif
if dep_cmocka.found() and has_zookeeper
    zk_test_kwargs = {'c_args': zk_args, 'dependencies': [test_dep, dep_zk_session, dep_dl]}
    test('zk_servers', executable('test_zk_servers', 'test_zk_servers.c', 'wire.c', kwargs: zk_test_kwargs), suite: 'unit', timeout: 60)
    session_kit = static_library('session_kit', 'session_kit.c', 'wire.c', kwargs: zk_test_kwargs)
    foreach name, sources : {'zk_session': ['look_ups.c'], 'zk_expiry': []}
        test(name, find_program('../../integration/with-zookeeper'),
            args: executable('test_' + name, 'test_' + name + '.c', sources, link_with: session_kit, kwargs: zk_test_kwargs),
            suite: ['contract', 'root', 'zookeeper'], timeout: 180, env: ['PYTHONDONTWRITEBYTECODE=1'])
    endforeach
endif

if dep_cmocka.found()
    test('permits', executable('test_permits', 'test_permits.c', include_directories: test_inc, link_with: [mu_election, mu_base], dependencies: dep_cmocka),
        suite: 'unit', timeout: 30)
    # Some kernels allow a filter on a TCP socket only with CAP_NET_ADMIN.
    test('host_probes',
        executable('test_host_probes', 'test_host_probes.c', '../../../plugins/election/zk/probes.c',
            include_directories: [test_inc, include_directories('../../../plugins/election/zk')], link_with: mu_base, dependencies: [dep_cmocka, dep_common]),
        suite: ['unit', 'root'], timeout: 30)
endif

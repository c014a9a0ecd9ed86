# The decisions of the extension `masters`, in a simulated cluster.
if dep_cmocka.found() and has_zookeeper
    test('membership', executable('test_membership', 'test_membership.c', membership_source,
        include_directories: include_directories('../../../plugins/extension'), dependencies: [test_dep, dep_zk_session]), suite: 'unit', timeout: 300)
endif

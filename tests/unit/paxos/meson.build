# Tests of the replicated log's state machine. Each test controls every message and every disk write (see kit.h).
if dep_cmocka.found() and 'registry_replicated_log' in plugin_list
    paxos_kit = static_library('paxos_kit', 'kit.c', link_with: plugin_parts['registry_replicated_log'],
        include_directories: [test_inc, inc_plugins, include_directories('../../../plugins/registry')], dependencies: dep_cmocka, c_args: test_args)
    foreach name : ['catchup', 'coordinator', 'epochs', 'members', 'replica', 'salvage', 'size', 'start', 'survey']
        test('paxos_' + name,
            executable('unit_paxos_' + name, 'test_paxos_' + name + '.c', include_directories: [test_inc, inc_plugins, include_directories('../../../plugins/registry')],
                link_with: [paxos_kit, mu_base], dependencies: dep_cmocka, c_args: test_args),
            suite: 'unit', timeout: 60)
    endforeach
endif

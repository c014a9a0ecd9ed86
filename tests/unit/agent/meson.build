agent_world = static_library('agent_world', 'world.c', include_directories: test_inc, c_args: test_args, link_with: test_invariants, dependencies: [dep_cmocka, dep_jansson])
foreach name : ['agent', 'agent_addresses', 'agent_attachments', 'agent_checks', 'agent_disk', 'agent_drain', 'agent_executors', 'agent_groups', 'agent_journal', 'agent_leaders', 'agent_progress', 'agent_reservations', 'agent_retirement']
    test(name, executable('unit_' + name, 'test_' + name + '.c',
        include_directories: test_inc, c_args: test_args,
        link_with: [agent_world, mu_codec, mu_agent, mu_base], dependencies: [dep_cmocka, dep_jansson]),
        suite: name == 'agent' ? ['unit', 'valgrind'] : 'unit', timeout: 60)
endforeach
test('agent_check_rules', executable('unit_checks', 'test_checks.c', include_directories: test_inc, c_args: test_args,
        link_with: [mu_checks, mu_base], dependencies: dep_cmocka),
    suite: 'unit', timeout: 60)
test('agent_fixed_masters', executable('unit_fixed_masters', 'test_fixed_masters.c', include_directories: test_inc, c_args: test_args,
        link_with: [mu_runtime, mu_base], dependencies: [dep_cmocka, dep_llhttp]),
    suite: 'unit', timeout: 60)

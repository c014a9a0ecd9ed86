master_kit = static_library('master_kit', 'master_kit.c', include_directories: test_inc, c_args: test_args, link_with: test_invariants, dependencies: dep_cmocka)
foreach name : ['addresses', 'agents', 'checks', 'clones', 'descriptions', 'drain', 'drivers', 'executors', 'expire', 'former', 'frameworks', 'leadership', 'maintenance', 'metrics', 'missing_agents', 'news', 'offers', 'operations', 'orders', 'pace', 'random', 'reservations', 'roles', 'silence', 'task_rows', 'tasks', 'versions', 'views', 'watchers']
    test('master_' + name,
        executable('unit_master_' + name, 'test_master_' + name + '.c',
            include_directories: test_inc, link_with: [master_kit, mu_master, mu_base],
            dependencies: [dep_cmocka, dep_m], c_args: test_args),
        suite: name.endswith('random') ? 'unit' : ['unit', 'valgrind'], timeout: 60)
endforeach
allocator_kit = static_library('allocator_kit', 'allocator_kit.c', include_directories: test_inc, c_args: test_args, link_with: test_invariants, dependencies: dep_cmocka)
foreach name : ['allocator', 'allocator_quota', 'allocator_random', 'role_sums', 'samples']
    test('master_' + name,
        executable('unit_master_' + name, 'test_' + name + '.c',
            include_directories: test_inc, link_with: [allocator_kit, mu_master, mu_base],
            dependencies: [dep_cmocka, dep_m], c_args: test_args),
        suite: name.endswith('random') ? 'unit' : ['unit', 'valgrind'], timeout: 60)
endforeach

foreach name : ['calls', 'events']
    test('scheduler_client_' + name,
        executable('unit_scheduler_client_' + name, 'test_' + name + '.c', include_directories: test_inc,
            link_with: [mu_mesos, mu_base], dependencies: [dep_cmocka, dep_mesos, dep_jansson, dep_m], c_args: test_args),
        suite: ['unit', 'valgrind'], timeout: 60)
endforeach

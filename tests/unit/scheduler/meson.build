foreach name : ['planner', 'placement', 'runtimes', 'task_info']
    exe = executable('test_scheduler_' + name, 'test_' + name + '.c',
        include_directories: test_inc, c_args: test_args, dependencies: dep_cmocka,
        link_with: [mu_scheduler, mu_base])
    test('scheduler_' + name, exe, suite: ['unit', 'valgrind'], timeout: 60)
endforeach

scheduler_world = static_library('scheduler_world', 'fake_master.c', 'world.c', 'world_views.c', '../../lib/fake_jobs.c',
    include_directories: test_inc, c_args: test_args, dependencies: [dep_cmocka, dep_jansson])
foreach name : ['absence', 'acknowledged', 'ahead', 'bad_versions', 'batch', 'deploy', 'digests', 'evidence', 'failover', 'gating', 'guards', 'handover', 'health', 'homes', 'hosts', 'launch', 'launch_time', 'lending', 'listeners', 'marks', 'moves', 'needs', 'neighbours', 'network', 'offers', 'on_mesos', 'orphans', 'partners', 'pods', 'readiness', 'recovery', 'releases', 'replacements', 'residents', 'resize', 'restore', 'roles', 'rolling', 'scale', 'secrets', 'starts', 'stops', 'switch', 'task_parts', 'tied', 'versions', 'waiting', 'wanted', 'way_back']
    exe = executable('test_scheduler_' + name, 'test_' + name + '.c',
        include_directories: test_inc, c_args: test_args, dependencies: [dep_cmocka, dep_jansson],
        link_with: [scheduler_world, mu_codec, mu_scheduler, mu_base])
    test('scheduler_' + name, exe, suite: name == 'batch' ? 'unit' : ['unit', 'valgrind'], timeout: 60)
endforeach

test('scheduler_task_loader', executable('test_scheduler_task_loader', 'test_task_loader.c', '../../../plugins/framework/apps/task_loader.c',
        include_directories: [test_inc, inc_apps], c_args: test_args, dependencies: [dep_cmocka, dep_jansson],
        link_with: [mu_codec, mu_scheduler, mu_base]),
    suite: ['unit', 'valgrind'], timeout: 60)

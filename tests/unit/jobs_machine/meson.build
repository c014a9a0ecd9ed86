test('jobs_machine',
    executable('test_jobs_machine', 'world.c', 'test_runs.c', 'test_schedules.c', include_directories: [inc_jobs, test_inc], c_args: test_args,
        dependencies: [dep_cmocka, dep_jansson], link_with: [mu_job_machine, mu_base]),
    suite: 'unit', timeout: 120)

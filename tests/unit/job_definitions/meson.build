if dep_cmocka.found()
    test('job_definitions', executable('test_job_definitions', 'test_job_definitions.c', link_with: mu_base, c_args: test_args,
        dependencies: [test_dep, dep_common, dep_job_definitions]), suite: 'unit', timeout: 60)
endif

if dep_cmocka.found()
    test('service_keys', executable('test_service_keys', 'test_service_keys.c', link_with: mu_base, c_args: test_args,
        dependencies: [test_dep, dep_common, dep_job_definitions]), suite: 'unit', timeout: 60)
endif

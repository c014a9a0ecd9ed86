# The parts of framework/jobs around its machine. tests/integration has its driver in real clusters.
if dep_cmocka.found()
    test('job_driver', executable('test_job_driver', 'test_job_driver.c', include_directories: inc_jobs,
        link_with: [plugin_parts['framework_jobs'], mu_job_machine], dependencies: [test_dep, dep_jansson]), suite: 'unit', timeout: 60)
endif

# Cron lines and time zones. The test needs the package tzdata, and zic from the C library's programs.
if dep_cmocka.found()
    test('cron', executable('test_cron', 'test_cron.c', link_with: mu_cron, c_args: test_args, dependencies: test_dep), suite: 'unit', timeout: 120)
endif

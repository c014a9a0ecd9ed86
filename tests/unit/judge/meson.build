if dep_cmocka.found()
    test_judge_rule = executable('test_judge_rule', 'test_judge_rule.c', c_args: test_args, dependencies: [test_dep, judge_rule, dep_common])
    test('judge_rule', test_judge_rule, suite: 'unit', timeout: 300)
    test('judge_limits', executable('test_judge_limits', 'test_judge_limits.c', c_args: test_args, dependencies: [test_dep, judge_rule]), suite: 'unit')
    test('judge_hosts', executable('test_judge_hosts', 'test_judge_hosts.c', judge_guard_sources, c_args: test_args, dependencies: [test_dep, judge_rule, dep_common]), suite: 'unit')
    test('judge_outages', executable('test_judge_outages', 'test_judge_outages.c', judge_guard_sources, c_args: test_args, dependencies: [test_dep, judge_rule, dep_common]), suite: 'unit')
endif

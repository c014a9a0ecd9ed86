if dep_cmocka.found()
    test('judge_rule', executable('test_judge_rule', 'test_judge_rule.c', c_args: test_args, dependencies: [test_dep, judge_rule, dep_common]),
        suite: 'unit', timeout: 300)
endif

if dep_cmocka.found()
    test('autoscale_machine', executable('test_autoscale_machine', 'test_autoscale_machine.c', c_args: test_args, dependencies: [test_dep, autoscale_machine]), suite: 'unit')
endif

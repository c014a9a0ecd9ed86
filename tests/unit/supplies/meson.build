# The thresholds of extension/supplies. tests/integration/running_out.py has real disks and certificates.
if dep_cmocka.found()
    test('supplies', executable('test_supplies', 'test_supplies.c', link_with: plugin_parts['extension_supplies'], c_args: test_args,
        include_directories: '../../../plugins/extension/supplies', dependencies: [test_dep, plugin_list['extension_supplies']['deps']]), suite: 'unit')
endif

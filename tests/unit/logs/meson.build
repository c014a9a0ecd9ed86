if dep_cmocka.found()
    test('log_search', executable('test_log_search', 'test_log_search.c', link_with: plugin_parts['extension_logs'], include_directories: '../base', c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_logs']['deps']]), suite: 'unit', timeout: 180)
endif

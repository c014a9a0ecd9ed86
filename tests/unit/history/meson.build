# The database and the worker of extension/history. tests/integration/visibility.py has a real cluster.
if dep_cmocka.found()
    test('history_database', executable('test_history_database', 'test_history_database.c', link_with: plugin_parts['extension_history'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_history']['deps']]), suite: 'unit', timeout: 300)
endif

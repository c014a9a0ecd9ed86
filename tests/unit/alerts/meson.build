# The decisions of extension/alerts. tests/integration/alerts.py has real receivers.
if dep_cmocka.found()
    test('alerts_book', executable('test_alerts_book', 'test_alerts_book.c', link_with: plugin_parts['extension_alerts'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_alerts']['deps']]), suite: 'unit', timeout: 120)
endif

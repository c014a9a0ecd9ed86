# The decisions of extension/alerts. tests/integration/alerts.py has real receivers.
foreach name : dep_cmocka.found() ? ['alerts_book', 'alerts_limits'] : []
    test(name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_alerts'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_alerts']['deps']]), suite: 'unit', timeout: 120)
endforeach

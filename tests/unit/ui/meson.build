# The WebSockets of the web page, tested with streams in memory.
if dep_cmocka.found() and has_ui
    foreach name : ['news', 'terminals']
        test('ui_' + name, executable('test_ui_' + name, 'test_' + name + '.c',
                include_directories: [inc_plugins, include_directories('../../../plugins/api/ui')],
                link_with: [relay_kit, plugin_parts['api_ui']], dependencies: [test_dep, dep_common]),
            suite: 'unit', timeout: 60)
    endforeach
endif

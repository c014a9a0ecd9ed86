# The containerizer `external`: its messages, and cases that need a scripted program. tests/contract tests the rest of its behaviour.
if dep_cmocka.found()
    foreach name : ['messages', 'plugin']
        test('external_' + name, executable('test_external_' + name, 'test_external_@0@.c'.format(name), link_with: plugin_parts['containerizer_external'],
                include_directories: [inc_plugins, include_directories('../../../plugins/containerizer/external')], dependencies: test_dep),
            suite: 'unit', timeout: 60)
    endforeach
endif

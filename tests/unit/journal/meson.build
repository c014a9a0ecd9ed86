if dep_cmocka.found()
    journal_kit = static_library('journal_kit', 'journal_kit.c', dependencies: test_dep)
    foreach name : ['journal_format', 'journal', 'journal_crash', 'journal_full', 'journal_missing',
        'journal_read']
        exe = executable('test_' + name, 'test_@0@.c'.format(name), link_with: journal_kit, dependencies: test_dep,
            link_args: name == 'journal' ? ['-Wl,--wrap=fsync'] : [])
        test(name, exe, suite: ['unit', 'threads'], timeout: 60)
    endforeach
    test('rlog_state', executable('test_rlog_state', 'test_rlog_state.c', include_directories: inc_plugins, link_with: plugin_parts['registry_replicated_log'], dependencies: test_dep),
        suite: ['unit', 'valgrind'], timeout: 60)
endif

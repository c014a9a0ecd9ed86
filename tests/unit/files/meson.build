if dep_cmocka.found()
    test('files', executable('test_files', 'test_files.c', link_with: plugin_parts['extension_file_access'], dependencies: test_dep), suite: 'unit', timeout: 60)
endif

if dep_cmocka.found()
    foreach name : ['credentials', 'token', 'acls', 'review', 'throttle', 'rates', 'permissions', 'gate']
        test('access_' + name, executable('test_access_' + name, 'test_access_' + name + '.c',
            link_with: name == 'review' ? plugin_parts['extension_acl_review'] : [], dependencies: test_dep),
            suite: 'unit', timeout: 60)
    endforeach
endif

if dep_cmocka.found() and 'extension_identities' in plugin_parts
    test('identities', executable('test_identities', 'test_identities.c', link_with: plugin_parts['extension_identities'], include_directories: '../base', c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_identities']['deps']]), suite: 'unit', timeout: 180)
endif

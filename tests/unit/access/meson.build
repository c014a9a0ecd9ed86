if dep_cmocka.found()
    foreach name : ['credentials', 'token', 'acls', 'review', 'throttle', 'rates', 'permissions', 'gate']
        test('access_' + name, executable('test_access_' + name, 'test_access_' + name + '.c',
            link_with: name == 'review' ? plugin_parts['extension_acl_review'] : [], dependencies: test_dep),
            suite: 'unit', timeout: 60)
    endforeach
endif

if dep_cmocka.found()
    foreach name : ['credentials', 'token', 'acls', 'review', 'throttle', 'rates', 'permissions', 'gate']
        test('access_' + name, executable('test_access_' + name, 'test_access_' + name + '.c', dependencies: test_dep),
            suite: 'unit', timeout: 60)
    endforeach
endif

# How a host becomes a member: certificates and tokens.
if dep_cmocka.found()
    foreach name : ['authority', 'roster', 'tokens']
        test('join_' + name, executable('test_join_' + name, 'test_join_' + name + '.c', dependencies: [test_dep, dep_ssl]),
            suite: 'unit', timeout: 60)
    endforeach
endif

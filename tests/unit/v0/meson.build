if dep_cmocka.found()
    foreach name : ['dial_rules', 'transport']
        test('v0_' + name, executable('test_v0_' + name, 'test_' + name + '.c', dependencies: [test_v0_dep, dep_http_wire]),
            suite: 'unit', timeout: 240)
    endforeach
endif

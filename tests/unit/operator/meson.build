if dep_cmocka.found()
    foreach name : ['operator_api']
        test(name, executable('test_' + name, 'test_' + name + '.c', dependencies: test_v1_dep), suite: 'unit', timeout: 60)
    endforeach
endif

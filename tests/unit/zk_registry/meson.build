# Tests of the registry zk with a fake ZooKeeper (see zk_world.h).
if dep_cmocka.found() and 'registry_zk' in plugin_list
    zkr_include = [test_inc, inc_plugins]
    zkr_sanitizing = sanitizing ? ['-DZKR_SANITIZING'] : [] # gcc and clang have different macros that indicate a sanitizer
    # In the second variant a request holds only a few entries, so that many batches need a series of several requests.
    foreach variant, more_args : {'': [], '_series': ['-DZKR_REQUEST_MAX=3072u']}
        zkr_args = [test_args, '-DMU_PLUGIN_VERSION="test"', more_args, zkr_sanitizing]
        zkr_lib = static_library('zkr_under_test' + variant, 'zk_tree.c', 'zk_world.c', 'zkr_kit.c', zkr_pure, zkr_driver, zk_url_source,
            include_directories: zkr_include, dependencies: dep_cmocka, c_args: zkr_args)
        foreach name : ['random', 'steps'] + (variant == '' ? ['layout'] : [])
            test('zkr_' + name + variant,
                executable('unit_zkr_' + name + variant, 'test_zkr_' + name + '.c', include_directories: zkr_include,
                    link_with: [zkr_lib, mu_base], dependencies: [dep_cmocka, dep_m], c_args: zkr_args),
                suite: 'unit', timeout: 120)
        endforeach
    endforeach
endif

# The tests link the state machines, because the codecs free their records with functions of those machines.
foreach name : ['codec', 'json_tree', 'migrate', 'scheduler_records']
    test(name == 'codec' ? name : 'codec_' + name, executable('unit_' + name, 'test_@0@.c'.format(name),
        include_directories: test_inc, c_args: test_args,
        link_with: [mu_codec, mu_master, mu_agent, mu_scheduler, mu_base], dependencies: [dep_cmocka, dep_jansson]),
        suite: ['unit', 'valgrind'], timeout: 60)
endforeach

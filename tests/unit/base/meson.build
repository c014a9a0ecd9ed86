foreach name : ['alloc', 'arena', 'base64', 'buf', 'check', 'containers', 'error', 'hash', 'http_text',
                'json_writer', 'log_fields', 'parse', 'sm', 'text', 'time']
    test('base_' + name,
        executable('unit_base_' + name, 'test_' + name + '.c', include_directories: test_inc,
            link_with: mu_base, dependencies: [dep_cmocka, dep_m], c_args: test_args),
        suite: ['unit', 'valgrind'], timeout: 60)
endforeach

# The decisions of api/traffic about HAProxy. tests/integration/proxy.py has a real one.
if dep_cmocka.found() and 'api_traffic' in plugin_parts
    test('haproxy_commands', executable('test_haproxy_commands', 'test_commands.c', link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common]),
        suite: 'unit', timeout: 60)
    test('haproxy_ejections', executable('test_haproxy_ejections', 'test_ejections.c', link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common]),
        suite: 'unit', timeout: 60)
endif

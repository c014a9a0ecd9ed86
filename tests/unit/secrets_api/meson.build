# The sealing of api/secrets, and which values it gives an agent. tests/integration/ha_secrets.py has a real cluster.
if dep_cmocka.found() and 'api_secrets' in plugin_parts
    test('secrets_api', executable('test_secrets_api', 'test_secrets.c', link_with: plugin_parts['api_secrets'],
        dependencies: [test_dep, dep_common, dep_http_wire, dep_jansson]), suite: 'unit', timeout: 60)
endif

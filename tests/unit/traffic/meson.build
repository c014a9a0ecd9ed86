# lib/services, and the parts of the plugin api/traffic that need no network of their own. tests/integration/traffic_host.py has the others.
if dep_cmocka.found()
    test('traffic_table', executable('test_traffic_table', 'test_table.c', link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services],
        link_args: '-Wl,--wrap=trf_feed_send'), suite: 'unit', timeout: 120)
    test('traffic_plan', executable('test_traffic_plan', 'test_plan.c', link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services],
        include_directories: include_directories('../../../plugins/api/traffic')), suite: 'unit', timeout: 120)
    test('traffic_rules', executable('test_traffic_rules', 'test_rules.c', include_directories: include_directories('../../../plugins/api/traffic'),
        link_with: plugin_parts['api_traffic'], dependencies: [test_dep, dep_services, dep_common]), suite: 'unit', timeout: 120)
endif
if dep_cmocka.found()
    traffic_dir = '../../../plugins/api/traffic'
    test('traffic_drains', executable('test_traffic_drains', 'test_drains.c', traffic_dir / 'private/drains.c', traffic_dir / 'addresses.c',
        include_directories: include_directories(traffic_dir), dependencies: [test_dep, dep_services, dep_common]), suite: 'unit', timeout: 120)
    test('traffic_loss', executable('test_traffic_loss', 'test_loss.c', traffic_dir / 'private/loss.c',
        include_directories: include_directories(traffic_dir), dependencies: [test_dep]), suite: 'unit')
    test('traffic_leases', executable('test_traffic_leases', 'test_leases.c', traffic_dir / 'private/leases.c', traffic_dir / 'addresses.c',
        include_directories: include_directories(traffic_dir), dependencies: [test_dep, dep_services, dep_common]), suite: 'unit', timeout: 120)
endif

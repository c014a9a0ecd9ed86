# The leader's part of services, between a fake core and fake hosts that keep real copies of the table.
if dep_cmocka.found()
    foreach name, source : {'services_api': 'test_services.c', 'services_network': 'test_network.c', 'services_requests': 'test_requests.c', 'services_certificates': 'test_certificates.c',
        'services_dead_hosts': 'test_dead_hosts.c', 'services_unhealthy': 'test_unhealthy.c', 'services_role_checks': 'test_role_checks.c',
        'services_callers': 'test_callers.c'}
        test(name, executable('unit_' + name, source, 'world.c', include_directories: [include_directories('../../../plugins/api/services'), inc_plugins, test_inc],
            link_with: [plugin_parts['api_services'], mu_base], dependencies: [dep_cmocka, dep_common, dep_services, dep_marathon_definitions], c_args: test_args), suite: 'unit', timeout: 60)
    endforeach
endif

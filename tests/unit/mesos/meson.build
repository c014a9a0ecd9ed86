# The tests link the plugin's own objects. The host and the core behind the plugin are fakes.
mesos_lib = plugin_parts['api_mesos']
mesos_inc = [test_inc, inc_plugins, include_directories('../../../plugins/api/mesos')]
foreach name : ['access', 'standby', 'containers', 'views']
    test('mesos_' + name,
        executable('unit_mesos_' + name, ['test_' + name + '.c', 'world.c'], include_directories: mesos_inc,
            link_with: [mesos_lib, plugin_parts['extension_file_access'], mu_runtime, mu_base], dependencies: [dep_cmocka, dep_jansson, dep_m], c_args: test_args),
        suite: 'unit', timeout: 60)
endforeach

# The pure parts of the plugin. The plugin's folder is first in the include path, because core/ also has headers such as master/metrics.h.
muster_api_inc = [include_directories('../../../plugins/api/muster'), inc_plugins, test_inc]
muster_api_lib = static_library('api_muster_for_tests', muster_api_sources, include_directories: muster_api_inc, link_with: [plug_images, plug_protection],
    dependencies: [dep_common, dep_http_wire, dep_program_run, dep_marathon_definitions, dep_definition_schema], c_args: '-DMU_PLUGIN_VERSION="@0@"'.format(meson.project_version()))
test('muster_api_cluster',
    executable('unit_muster_api_cluster', 'test_cluster.c', include_directories: muster_api_inc,
        link_with: [muster_api_lib, mu_base], dependencies: [dep_cmocka, dep_common, dep_marathon_definitions, dep_m], c_args: test_args),
    suite: 'unit', timeout: 60)
test('muster_api_causes',
    executable('unit_muster_api_causes', 'test_causes.c', include_directories: muster_api_inc,
        link_with: [muster_api_lib, mu_base], dependencies: [dep_cmocka, dep_common, dep_marathon_definitions], c_args: test_args),
    suite: 'unit', timeout: 60)
test('muster_api_access',
    executable('unit_muster_api_access', 'test_access.c', include_directories: muster_api_inc,
        link_with: [muster_api_lib, plug_volume_files, mu_runtime, mu_base], dependencies: [dep_cmocka, dep_common, dep_marathon_definitions, dep_m], c_args: test_args),
    suite: 'unit', timeout: 60)
test('muster_api_volume_files',
    executable('unit_muster_api_volume_files', 'test_volume_files.c', include_directories: muster_api_inc, link_args: '-Wl,--wrap=fsync',
        link_with: [plug_volume_files, mu_base], dependencies: [dep_cmocka, dep_common], c_args: test_args),
    suite: 'unit', timeout: 60)
foreach name : ['frames', 'ledger', 'output', 'rollback', 'verdict', 'words']
    test('muster_api_' + name,
        executable('unit_muster_api_' + name, 'test_' + name + '.c', include_directories: muster_api_inc,
            link_with: [plugin_parts['api_muster'], mu_base], dependencies: [dep_cmocka, dep_m], c_args: test_args),
        suite: 'unit', timeout: 60)
endforeach

# The tests link the plugin's own objects. The host and the core behind the plugin are fakes.
marathon_inc = [test_inc, inc_plugins, include_directories('../../../plugins/api/marathon')]
marathon_lib = plugin_parts['api_marathon']
marathon_kit = static_library('marathon_kit', 'kit.c', include_directories: marathon_inc, dependencies: [dep_cmocka, dep_jansson],
    c_args: [test_args, '-DGOLDEN_DIR="@0@/golden"'.format(meson.current_source_dir())])
marathon_fake = static_library('marathon_fake', 'fake_core.c', 'fake_host.c', include_directories: marathon_inc,
    dependencies: [dep_cmocka, dep_jansson], c_args: test_args)
foreach name : ['app_codec', 'app_id', 'body', 'group_codec', 'manual', 'pod_codec', 'pure']
    test('marathon_' + name,
        executable('unit_marathon_' + name, 'test_' + name + '.c', include_directories: marathon_inc,
            link_with: [marathon_kit, marathon_lib, mu_base], dependencies: [dep_cmocka, dep_jansson, dep_m], c_args: test_args),
        suite: 'unit', timeout: 60)
endforeach
foreach name : ['access', 'apps', 'callbacks', 'checks', 'endpoints', 'events', 'fields', 'groups', 'pods', 'standby', 'tasks', 'unknown']
    test('marathon_' + name,
        executable('unit_marathon_' + name, 'test_' + name + '.c', include_directories: marathon_inc,
            link_with: [marathon_fake, marathon_kit, marathon_lib, mu_runtime, mu_base],
            dependencies: [dep_cmocka, dep_jansson, dep_m], c_args: test_args),
        suite: 'unit', timeout: 60)
endforeach
# This test listens to the look-ups of the decoders.
marathon_members = executable('unit_marathon_members', 'test_members.c', include_directories: marathon_inc,
    link_with: [marathon_fake, marathon_kit, marathon_lib, mu_runtime, mu_base], link_args: '-Wl,--wrap=mrt_unknown_note,--wrap=mrt_read_enum',
    dependencies: [dep_cmocka, dep_jansson, dep_m], c_args: test_args)
test('marathon_members', marathon_members, suite: 'unit', timeout: 60)
# Debian's python3-jsonschema is installed for Debian's own Python, which need not be the first in PATH.
test('definition_schema', find_program('/usr/bin/python3', 'python3'), args: [files('test_schema.py'), marathon_members], suite: 'unit', timeout: 60)

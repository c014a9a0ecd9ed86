# Tests of the code that plugins share. relay_kit provides streams that exist only in memory.
if dep_cmocka.found()
    relay_kit = static_library('relay_kit', 'relay_kit.c', include_directories: inc_plugins, dependencies: test_dep)
    foreach name : ['relay', 'to_leader', 'prometheus', 'directory_names', 'pieces', 'viewer', 'verdict', 'http_wire', 'users', 'traffic_labels', 'records', 'programs', 'older_masters', 'oom', 'refill', 'routes_and_calls']
        test('plug_' + name, executable('test_plug_' + name, 'test_' + name + '.c', include_directories: inc_plugins,
                link_with: relay_kit, dependencies: [test_dep, dep_common, dep_http_wire]),
            suite: 'unit', timeout: 60)
    endforeach
    test('plug_oci', executable('test_plug_oci', 'test_oci.c', include_directories: inc_plugins, link_with: mu_credentials,
            dependencies: [test_dep, dep_images]), suite: 'unit', timeout: 120)
    test('plug_mounts', executable('test_plug_mounts', 'test_mounts.c', projects_sources, include_directories: inc_plugins,
            dependencies: [test_dep, dep_locked, autoscale_field, projects_deps]), suite: 'unit')
endif

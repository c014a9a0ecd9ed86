# The plugin is linked in, so that tests can call its parts directly, and so that sanitizers and valgrind check the whole plugin.
if dep_cmocka.found() and 'containerizer_mesos' in plugin_targets
    native_lib = plugin_parts['containerizer_mesos']
    native_inc = [inc_plugins, include_directories('../../../plugins/containerizer/mesos')]
    native_kit = static_library('native_kit', 'cut_output.c', 'kit.c', '../../../plugins/containerizer/mesos/helper/channel.c',
        '../../../plugins/containerizer/mesos/helper/enter.c', '../../../plugins/containerizer/mesos/helper/inside.c',
        '../../../plugins/containerizer/mesos/helper/siblings.c', include_directories: native_inc,
        c_args: '-DBUILD_ROOT="@0@"'.format(meson.project_build_root()), dependencies: test_dep)
    foreach name : ['container', 'exec_end', 'image_parts', 'limits', 'network_parts', 'procs', 'rootfs', 'siblings', 'wire']
        exe = executable('test_native_' + name, 'test_@0@.c'.format(name),
            include_directories: native_inc, link_with: [native_kit, native_lib], dependencies: test_dep)
        test('native_' + name, exe, suite: 'unit', timeout: 60)
    endforeach
    foreach name : ['native', 'exec', 'groups', 'images', 'process', 'recovery', 'stop']
        exe = executable('test_' + name, 'test_@0@.c'.format(name), include_directories: native_inc,
            link_with: [native_kit, native_lib], c_args: '-DBUILD_ROOT="@0@"'.format(meson.project_build_root()), dependencies: test_dep)
        test('native_kernel_' + name, exe, depends: muster_container, suite: ['unit', 'threads'] + (name == 'groups' ? ['root'] : []), timeout: 120)
    endforeach
    exe = executable('test_in_image', 'test_in_image.c', 'fake_images.c', include_directories: native_inc,
        link_with: [native_kit, native_lib], c_args: '-DBUILD_ROOT="@0@"'.format(meson.project_build_root()), dependencies: test_dep)
    test('native_kernel_in_image', exe, depends: muster_container, suite: ['unit', 'threads', 'root'], timeout: 120)
    exe = executable('test_docker_type', 'test_docker_type.c', '../../../plugins/containerizer/mesos/helper/devices.c', '../../../plugins/containerizer/mesos/helper/seed.c',
        include_directories: native_inc, link_with: native_lib, dependencies: test_dep)
    test('native_docker_type', exe, suite: ['unit', 'root'], timeout: 60)
    bench = executable('bench_native', 'bench_native.c', include_directories: native_inc, link_with: [native_kit, native_lib],
        c_args: '-DBUILD_ROOT="@0@"'.format(meson.project_build_root()), dependencies: test_dep)
    benchmark('native', bench, depends: muster_container)
endif

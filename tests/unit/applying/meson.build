foreach name : dep_cmocka.found() ? ['folders', 'projects', 'turns'] : []
    test('applying_' + name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_' + name], include_directories: '../base', c_args: test_args,
        link_args: name == 'folders' ? '-Wl,--wrap=fsync' : [], dependencies: [test_dep, plugin_list['extension_' + name]['deps']]), suite: 'unit', timeout: 180)
endforeach
if dep_cmocka.found()
    test('applying_merge', executable('test_merge', 'test_merge.c', link_with: [plug_merge, plug_volume_files, mu_base], include_directories: '../base',
        c_args: test_args, dependencies: [test_dep, dep_common]), suite: 'unit')
    test('applying_image_table', executable('test_image_table', 'test_image_table.c', link_with: plugin_parts['extension_projects'],
        c_args: test_args, dependencies: [test_dep, plugin_list['extension_projects']['deps']]), suite: 'unit')
    test('applying_releases', executable('test_releases', 'test_releases.c', 'release_world.c', link_with: plugin_parts['extension_projects'], include_directories: '../base',
        c_args: test_args, dependencies: [test_dep, plugin_list['extension_projects']['deps']]), suite: 'unit', timeout: 300)
endif

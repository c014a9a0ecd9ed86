if not get_option('static_plugins') and not sanitizing
    test('plugin_oot', import('python').find_installation('python3'), suite: 'oot', timeout: 180, is_parallel: false,
        args: [files('oot.py'), find_program('meson').full_path(), meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
    test('plugin_etcd', import('python').find_installation('python3'), suite: ['oot', 'tools'], timeout: 180, is_parallel: false,
        args: ['-B', files('etcd.py'), find_program('meson').full_path(), meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
endif

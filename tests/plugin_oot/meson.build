if not get_option('static_plugins') and not sanitizing
    test('plugin_oot', import('python').find_installation('python3'), suite: 'oot', timeout: 180, is_parallel: false,
        args: [files('oot.py'), find_program('meson').full_path(), meson.project_build_root(), meson.current_source_dir(), cc.cmd_array()[-1],
            meson.current_source_dir() / '../abi/headers_0_1', meson.current_source_dir() / '../abi/headers_0_2',
            meson.current_source_dir() / '../abi/headers_0_3', meson.current_source_dir() / '../abi/headers_0_4',
            meson.current_source_dir() / '../abi/headers_0_5', meson.current_source_dir() / '../abi/headers_0_6',
            meson.current_source_dir() / '../abi/headers_0_7', meson.current_source_dir() / '../abi/headers_0_8'])
endif

if not get_option('static_plugins') and not sanitizing
    test('plugin_oot', import('python').find_installation('python3'), suite: 'oot', timeout: 400, is_parallel: false,
        args: [files('oot.py'), find_program('meson').full_path(), meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
    test('plugin_etcd', import('python').find_installation('python3'), suite: ['oot', 'tools'], timeout: 900, is_parallel: false,
        args: ['-B', files('etcd.py'), find_program('meson').full_path(), meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
    test('plugin_mutants', import('python').find_installation('python3'), suite: ['oot', 'root', 'tools', 'long'], timeout: 2400, is_parallel: false,
        args: ['-B', files('mutants.py'), find_program('meson').full_path(), meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
    # It mostly waits for measurements, so it runs beside other tests, with ports of its own.
    test('plugin_autoscale', find_program('../integration/with-own-network'), suite: ['integration', 'root'], timeout: 600, priority: 600,
        args: [find_program('/usr/bin/python3', 'python3').full_path(), '-B', files('autoscale.py'), find_program('meson').full_path(), meson.project_build_root(),
            meson.project_source_root(), get_option('prefix')])
    if 'containerizer_docker' in plugin_targets and 'containerizer_mesos' in plugin_targets
        test('plugin_containerizers', find_program('../integration/with-dockerd'), suite: ['integration', 'root', 'docker'], timeout: 900, priority: 900,
            args: [find_program('/usr/bin/python3', 'python3').full_path(), '-B', files('containerizers.py'), find_program('meson').full_path(),
                meson.project_build_root(), meson.project_source_root(), get_option('prefix')])
    endif
    test('plugin_tutorial', find_program('../integration/with-own-network'), suite: ['integration', 'root'], timeout: 300,
        args: [find_program('/usr/bin/python3', 'python3').full_path(), '-B', files('first_plugin.py'), find_program('meson').full_path(), meson.project_build_root(),
            meson.project_source_root(), get_option('prefix')])
endif

# The docker containerizer without an engine. The pure parts are tested by themselves, and the other parts on a fake host.
if dep_cmocka.found()
    dkr_inc = [inc_plugins, include_directories('../../../plugins/containerizer/docker')]
    dkr_lib = plugin_parts['containerizer_docker']
    dkr_kit = static_library('dkr_kit', 'docker_kit.c', 'fake_host.c', include_directories: dkr_inc, dependencies: test_dep)
    foreach name : ['values', 'params', 'describe', 'spec', 'codec', 'demux', 'pull_stream', 'pulled', 'container', 'explorer', 'exec_run', 'stop_plan',
            'attach', 'credentials', 'engine', 'exec', 'groups', 'image_gc', 'images', 'log_files', 'logs', 'plugin', 'self_test']
        test('docker_' + name, executable('test_docker_' + name, 'test_docker_' + name + '.c',
                include_directories: dkr_inc, link_with: [dkr_kit, dkr_lib], dependencies: test_dep),
            suite: name == 'logs' ? ['unit', 'threads'] : 'unit', timeout: 60)
    endforeach
endif

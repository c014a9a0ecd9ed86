foreach name : ['booleans', 'kept_defaults', 'mentioned_ports', 'missing_files', 'network_form', 'recorded', 'reverts', 'sources', 'templates', 'volume_options']
    test('translation_' + name, import('python').find_installation('python3'), args: files(name + '.py'), suite: 'runtime', timeout: 300,
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'], depends: muster)
endforeach

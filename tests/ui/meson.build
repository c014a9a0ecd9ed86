# npm installs the tools. Without Node.js 26 and npm, the tests are skipped.
if has_ui
    ui_tests = find_program('run')
    # page_lint mostly waits for npm. It is in the suite 'tidy', so that it does not delay the integration tests.
    test('page_lint', ui_tests, args: [meson.project_build_root(), 'lint'], suite: ['tidy', 'tools'], timeout: 1800)
    test('page', ui_tests, args: [meson.project_build_root(), 'browser'], suite: ['integration', 'root', 'tools'], timeout: 900, priority: 1,
        workdir: meson.project_build_root(), depends: [muster, muster_container, all_plugins])
    if 'containerizer_docker' in plugin_targets and 'extension_projects' in plugin_targets
        foreach what : ['project', 'native']
            test('page_' + what, ui_tests, args: [meson.project_build_root(), what], suite: ['integration', 'root', 'tools', 'docker'], timeout: 900, priority: 1,
                workdir: meson.project_build_root(), depends: [muster, muster_container, all_plugins])
        endforeach
    endif
    if 'election_zk' in plugin_targets and 'registry_zk' in plugin_targets
        test('page_failover', ui_tests, args: [meson.project_build_root(), 'failover'], suite: ['integration', 'root', 'tools', 'zookeeper', 'asan'], timeout: 600, priority: 1,
            workdir: meson.project_build_root(), depends: [muster, muster_container, all_plugins])
    endif
endif

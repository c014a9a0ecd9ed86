# The current executable opens the data that older versions have stored.
stored_needs = ['election_in_memory', 'election_zk', 'registry_zk', 'registry_replicated_log', 'containerizer_mesos', 'api_mesos', 'api_mesos_v0', 'api_mesos_v1', 'api_marathon', 'api_muster', 'api_secrets',
    'framework_apps', 'framework_jobs', 'api_jobs', 'api_services', 'extension_store', 'extension_people', 'extension_certificates',
    'extension_alerts', 'extension_backups', 'extension_history', 'extension_images']
stored_plugins = []
foreach name : stored_needs
    stored_plugins += plugin_targets.get(name, [])
endforeach
if stored_plugins.length() == stored_needs.length()
    test('stored', find_program('../integration/with-zookeeper'), suite: ['stored', 'root', 'zookeeper'], timeout: 300,
        args: ['1', import('python').find_installation('python3').full_path(), files('stored.py')],
        env: ['MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'],
        depends: [muster, muster_container, stored_plugins])
endif

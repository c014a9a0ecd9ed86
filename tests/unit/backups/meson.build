# The leader's part of extension/backups. tests/integration/ha_backups.py has a real cluster.
foreach name : dep_cmocka.found() ? ['backups_contents', 'backups_limits', 'backups_machine', 'backups_pruning', 'backups_schedule', 'backups_series'] : []
    test(name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_backups'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_backups']['deps']]), suite: 'unit', timeout: 60)
endforeach

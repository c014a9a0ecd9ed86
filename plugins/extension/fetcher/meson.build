plugin_list += {'extension_fetcher': {'sources': files('ahead.c', 'launch.c', 'plugin.c'), 'always': true, 'locked': true,
    'deps': [declare_dependency(link_with: mu_system)]}}
subdir('program')

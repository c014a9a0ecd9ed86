zkr_pure = files('layout.c', 'plan.c', 'series.c') # tests link these files without the rest of the plugin
zkr_driver = files('plugin.c', 'privacy.c', 'reading.c', 'recovery.c', 'search.c', 'store.c', 'stores.c', 'writer.c') # tests link these files with a fake ZooKeeper
plugin_list += {'registry_zk': {'sources': [zkr_pure, zkr_driver], 'deps': [dep_zk_session]}}

zke_pure = files('actions.c', 'candidacy.c', 'candidates.c', 'codec.c', 'epochs.c', 'machine.c', 'members.c', 'names.c') # tests link these files without the rest of the plugin
plugin_list += {'election_zk': {'sources': [zke_pure, files('driver.c', 'ensemble.c', 'marathon_leader.c', 'plugin.c', 'probes.c')], 'deps': [dep_jansson, dep_zk_session]}}

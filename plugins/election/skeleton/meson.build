plugin_list += {'election_skeleton': {'sources': files('plugin.c'), 'deps': []}}

plugin_list += {'registry_skeleton': {'sources': files('plugin.c'), 'deps': []}}

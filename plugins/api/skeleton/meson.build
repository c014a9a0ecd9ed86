plugin_list += {'api_skeleton': {'sources': files('plugin.c'), 'deps': []}}

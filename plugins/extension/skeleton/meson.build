plugin_list += {'extension_skeleton': {'sources': files('plugin.c'), 'deps': []}}

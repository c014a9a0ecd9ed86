plugin_list += {'containerizer_skeleton': {'sources': files('plugin.c'), 'deps': []}}

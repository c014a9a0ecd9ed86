plugin_list += {'extension_store': {'sources': files('parts.c', 'plugin.c'), 'locked': true, 'always': true, 'deps': [dep_common]}}

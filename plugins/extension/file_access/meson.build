plugin_list += {'extension_file_access': {'sources': files('files.c', 'plugin.c', 'reader.c'), 'always': true, 'deps': [dep_common]}}

plugin_list += {'extension_logs': {'sources': files('grep.c', 'leader.c', 'marks.c', 'plugin.c', 'search.c'), 'deps': [dep_json_routes, dep_map]}}

plugin_list += {'extension_approvals': {'sources': files('book.c', 'codec_routes.c', 'plugin.c'), 'deps': [dep_json_routes]}}

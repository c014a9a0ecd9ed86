plugin_list += {'extension_turns': {'sources': files('codec_route.c', 'plugin.c', 'records.c', 'rule.c'), 'deps': [dep_json_routes, dep_map, declare_dependency(link_with: plug_protection)]}}

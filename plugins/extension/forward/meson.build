plugin_list += {'extension_forward': {'sources': files('network.c', 'plugin.c'), 'deps': [dep_json_routes, dep_uv, declare_dependency(link_with: plug_tunnel)]}}

plugin_list += {'extension_folders': {'sources': files('agent.c', 'codec.c', 'exchange.c', 'job_wishes.c', 'leader.c', 'paths.c', 'plugin.c', 'shelf.c', 'stage.c', 'versions.c'),
    'deps': [dep_json_routes, declare_dependency(link_with: [plug_merge, plug_volume_files]), dep_map]}}

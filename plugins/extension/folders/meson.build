plugin_list += {'extension_folders': {'sources': files('agent.c', 'codec.c', 'follow.c', 'leader.c', 'migration.c', 'paths.c', 'placing.c', 'plugin.c', 'shelf.c', 'snapshots.c', 'versions.c'),
    'deps': [dep_json_routes, declare_dependency(link_with: [plug_merge, plug_volume_files]), dep_map]}}

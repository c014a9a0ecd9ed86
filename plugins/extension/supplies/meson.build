plugin_list += {'extension_supplies': {'always': true, 'sources': files('clocks.c', 'codec.c', 'disk_probe.c', 'log_guard.c', 'log_keeper.c', 'measure.c', 'members.c', 'memory_gauge.c', 'places.c', 'plugin.c', 'report.c', 'reserve.c', 'stall.c', 'verdict.c', 'volume_gauge.c'),
    'deps': [dep_json_routes, dep_map, dep_common, declare_dependency(link_with: mu_tls)]}}

plugin_list += {'extension_volume_program': {'sources': files('codec.c', 'earlier_runs.c', 'plugin.c'), 'always': true,
    'deps': [dep_kit]}}

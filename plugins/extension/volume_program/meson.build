plugin_list += {'extension_volume_program': {'sources': files('codec.c', 'plugin.c'), 'always': true,
    'deps': [dep_kit]}}

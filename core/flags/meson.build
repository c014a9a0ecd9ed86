runtime_sources += files(
    'default_dir.c',
    'doubts.c',
    'environment.c',
    'flags.c',
    'flags_help.c',
    'foreign_flags.c',
    'foreign_table.c',
    'host_address.c',
    'options.c',
    'options_table.c',
    'resources_json.c',
    'zk_url.c',
)

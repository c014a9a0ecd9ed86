runtime_sources += files(
    'remote_checks.c',
    'remote_master.c',
    'scheduler_client.c',
)

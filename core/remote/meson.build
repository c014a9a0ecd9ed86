runtime_sources += files(
    'remote_master.c',
    'scheduler_client.c',
)

runtime_sources += files(
    'host.c',
    'timers.c',
    'workers.c',
)

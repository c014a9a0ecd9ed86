runtime_sources += files(
    'loader.c',
    'static_plugins.c',
)

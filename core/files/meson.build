runtime_sources += files(
    'files.c',
    'reader.c',
)

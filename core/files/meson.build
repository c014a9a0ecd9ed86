runtime_sources += files(
    'files.c',
    'places.c',
    'reader.c',
)

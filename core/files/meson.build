# The core can use these files of plugins/common, because they need only <muster/...>. Each plugin links its own copy.
runtime_sources += files(
    'files.c',
    'places.c',
    'reader.c',
    '../../plugins/common/deployment_part.c',
    '../../plugins/common/directory_names.c',
    '../../plugins/common/leadership.c',
    '../../plugins/common/sandbox_file.c',
    '../../plugins/common/metric_name.c',
    '../../plugins/common/pieces.c',
    '../../plugins/common/viewer.c',
)

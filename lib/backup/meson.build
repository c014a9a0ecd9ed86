backup_sources = files(
    'backup_file.c',
)

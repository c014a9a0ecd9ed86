runtime_sources += files('backup_file.c')

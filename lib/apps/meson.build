common_sources += files('backups/gaps.c', 'retention.c')
subdir('mounts')
subdir('rollback')

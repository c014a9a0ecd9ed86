common_sources += files('evidence.c', 'labels.c', 'protocol.c')

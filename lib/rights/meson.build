common_sources += files('harmless.c', 'job_rights.c', 'questions.c', 'shared_networks.c', 'task_place.c', 'user_rights.c', 'viewer.c', 'walls.c')

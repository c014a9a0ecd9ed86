common_sources += files('commands.c', 'harmless.c', 'job_rights.c', 'questions.c', 'shared_networks.c', 'task_place.c', 'user_rights.c', 'verdict.c', 'viewer.c', 'walls.c')
# The command line links this library too.
plug_settings = static_library('plug_settings', 'settings.c', kwargs: lib_kwargs, link_with: [plug_kit, plug_mounts])

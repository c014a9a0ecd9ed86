projects_sources = files('book.c', 'chores.c', 'codec_answers.c', 'codec_records.c', 'codec_requests.c', 'notes.c', 'operation.c', 'plan.c',
    'project.c', 'pulls.c', 'recorder.c', 'removal.c', 'rollback.c', 'selection.c', 'setting_owners.c', 'survey.c')
projects_deps = [dep_common, dep_job_definitions, declare_dependency(link_with: [mu_records, plug_protection], include_directories: '.')]
plugin_list += {'extension_projects': {'sources': projects_sources + files('plugin.c'), 'locked': true, 'deps': projects_deps}}

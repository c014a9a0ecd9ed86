projects_sources = files('app_command.c', 'book.c', 'chores.c', 'codec_answers.c', 'codec_fields.c',
    'codec_records.c', 'codec_requests.c', 'notes.c', 'operation.c', 'plan.c',
    'project.c', 'pulls.c', 'recorder.c', 'removal.c', 'rollback.c', 'selection.c', 'setting_owners.c', 'survey.c',
    'releases/booking.c',
    'releases/job_files.c',
    'releases/codec_record.c',
    'releases/codec_release_request.c',
    'releases/codec_release_routes.c',
    'releases/codec_responses.c',
    'releases/codec_submission.c',
    'releases/codec_secret_parts.c',
    'releases/machine.c',
    'releases/observation.c',
    'releases/record.c',
    'releases/restoration.c',
    'releases/runner.c',
    'releases/subrequest.c',)
projects_deps = [dep_common, dep_http_wire, dep_job_definitions, declare_dependency(link_with: [mu_records, plug_protection], include_directories: '.')]
plugin_list += {'extension_projects': {'sources': projects_sources + files('plugin.c'), 'locked': true, 'deps': projects_deps}}

jobs_api_sources = files(
    'answers.c',
    'batch/batch.c',
    'batch/codec_job_batch.c',
    'changes.c',
    'info.c',
    'listing.c',
    'metronome.c',
    'metronome_rows.c',
    'own.c',
    'own_rows.c',
    'plugin.c',
    'request.c',
    'rights.c',
    'routes.c',
    'troubles.c',
)
plugin_list += {'api_jobs': {'sources': jobs_api_sources, 'locked': true, 'deps': [dep_common, dep_job_definitions, declare_dependency(include_directories: '.')]}}

# Apart from the definitions of apps, because only locked plugins can link lib/jobs and lib/cron.
job_definitions = static_library('job_definitions', 'codec_job.c', 'codec_run.c', 'codec_schedule.c', 'codec_strict.c', 'hosts.c',
    kwargs: lib_kwargs, link_with: [mu_jobs, mu_cron, mu_launch], dependencies: dep_marathon_definitions)
dep_job_definitions = declare_dependency(link_with: job_definitions, dependencies: dep_marathon_definitions)

inc_jobs = include_directories('.')
subdir('machine')
# The machine and the codec of its records, which the simulator links without the driver.
mu_job_machine = static_library('mu_job_machine', job_machine_sources, 'records/job_json.c', include_directories: [inc_plugins, inc_jobs], pic: true,
    gnu_symbol_visibility: 'hidden', link_with: [mu_jobs, mu_cron, mu_launch, mu_records, plug_older_words], dependencies: dep_jansson, build_by_default: false)
plugin_list += {'framework_jobs': {'sources': files('driver.c', 'like.c', 'once.c', 'plugin.c', 'resolve.c'), 'locked': true,
    'deps': [declare_dependency(link_with: mu_job_machine, include_directories: inc_jobs), dep_common, dep_jansson]}}

backups_sources = files('parts.c', 'plugin.c')

backups_sources += files('run.c', 'agent/extracts.c', 'agent/steps.c', 'agent/tunnel.c', 'agent/works.c')

backups_sources += files('targets/address.c', 'targets/errands.c', 'targets/probes.c', 'targets/records.c', 'targets/targets.c')

backups_sources += files('leader/actions.c', 'leader/cluster.c', 'leader/leader.c', 'leader/operations.c', 'leader/origins.c', 'leader/records.c', 'leader/routes.c',
    'leader/schedule.c', 'leader/start.c', 'leader/trial.c', 'machine/operation.c', 'machine/pruning.c')
backups_sources += files('leader/advice.c', 'leader/borrowers.c', 'leader/coverage.c', 'leader/downloads.c', 'leader/names.c', 'leader/series.c', 'leader/sizes.c')

plugin_list += {'extension_backups': {'sources': backups_sources,
    'deps': [dep_json_routes, dep_uv, dep_common, declare_dependency(include_directories: '.', link_with: [mu_cron, plug_volume_files])]}}

backups_sources = files('parts.c', 'plugin.c', 'leader/trial.c')

backups_sources += files('run.c', 'agent/steps.c', 'agent/tunnel.c', 'agent/works.c')

backups_sources += files('targets/address.c', 'targets/errands.c', 'targets/records.c', 'targets/targets.c')

# leader/ and machine/

plugin_list += {'extension_backups': {'sources': backups_sources,
    'deps': [dep_common, dep_jansson, dep_uv, dep_http_wire, declare_dependency(include_directories: '.')]}}

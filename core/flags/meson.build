runtime_sources += files(
    'defaults.c',
    'doubts.c',
    'environment.c',
    'flags.c',
    'flags_help.c',
    'foreign_flags.c',
    'options.c',
    'options_table.c',
    'passwords.c',
    'task_variables.c',
)

# The defaults of the flags that choose plugins name only plugins that are built.
built_plugins = configuration_data()
foreach macro, wanted : {
    'CONTAINERIZERS': ['containerizer', ['docker', 'mesos']],
    'MASTER_FRAMEWORKS': ['framework', ['apps', 'jobs']],
    'SCHEDULER_FRAMEWORKS': ['framework', ['apps']],
    'MASTER_APIS': ['api', ['mesos', 'marathon', 'muster', 'ui', 'mesos_v0', 'services', 'secrets', 'jobs']],
    'AGENT_APIS': ['api', ['mesos', 'muster', 'mesos_v0', 'traffic', 'secrets']],
    'SCHEDULER_APIS': ['api', ['marathon', 'muster', 'ui', 'jobs']],
}
    names = []
    foreach name : wanted[1]
        file = wanted[0] + '_' + name
        if file in plugin_list and ('all' in chosen_plugins or file in chosen_plugins)
            names += name
        endif
    endforeach
    built_plugins.set_quoted('MUSTER_' + macro, ','.join(names))
endforeach
# `muster local` has the plugins of a master, and this one of an agent.
built_plugins.set_quoted('MUSTER_LOCAL_APIS', 'all' in chosen_plugins or 'api_traffic' in chosen_plugins ? ',traffic' : '')
configure_file(output: 'built_plugins.h', configuration: built_plugins)

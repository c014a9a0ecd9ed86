plugin_list += {'extension_client': {'sources': files('plugin.c'), 'always': true, 'deps': [dep_json_routes, declare_dependency(link_with: mu_credentials,
    compile_args: ['-DMUSTER_COMMAND_FROM_DAEMON="@0@"'.format(ways['to_command'] / 'muster'), '-DMUSTER_MACHINE="@0@"'.format(host_machine.cpu_family())])]}}

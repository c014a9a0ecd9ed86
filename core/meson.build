# Each folder's meson.build adds its sources.
runtime_sources = []
foreach folder : ['election', 'master', 'agent', 'access', 'http', 'journal', 'host', 'flags', 'loader', 'link', 'process']
    subdir(folder)
endforeach
foreach list : is_batched ? ['master_sources', 'agent_sources', 'runtime_sources'] : []
    set_variable(list, run_command(batch, list, get_variable(list), check: true).stdout().strip().split('\n'))
endforeach

core_kwargs = {'include_directories': [inc_public, inc_core], 'pic': true, 'gnu_symbol_visibility': 'hidden'}
mu_election = static_library('mu_election', election_sources, kwargs: core_kwargs, link_with: mu_base)
mu_master = static_library('mu_master', master_sources, kwargs: core_kwargs, link_with: mu_codec, dependencies: dep_jansson)
mu_agent = static_library('mu_agent', agent_sources, kwargs: core_kwargs, link_with: [mu_codec, mu_checks, plug_common], dependencies: dep_jansson)

runtime_deps = [loaded_deps, dep_build_id, dep_uv, dep_zlib, dep_http_wire, dep_jansson, dep_ltdl, dep_dl, dep_threads, dep_m]
mu_runtime = static_library('mu_runtime', runtime_sources, empty_plugin_table, objects: mu_modes.extract_all_objects(recursive: false), include_directories: [inc_public, inc_core],
    pic: true, gnu_symbol_visibility: 'hidden',
    c_args: '-DMUSTER_HAS_V1="@0@"'.format(has_v1),
    link_with: [mu_election, mu_master, mu_agent, mu_gzip, mu_probe, mu_store, mu_join, mu_zk_url, plug_common], dependencies: runtime_deps)

# The daemon is build/core/muster. It has the name of the command line, which replaces itself with the daemon.
daemon_sources = files('process/main.c')
if get_option('static_plugins')
    daemon_sources += configure_file(input: 'loader/static_plugins_linked.c.in', output: 'static_plugins_linked.c',
        configuration: {'DECLARATIONS': static_declarations, 'ENTRIES': static_entries, 'PROGRAM': '@PROGRAM@'})
endif
muster_daemon = executable('muster', daemon_sources, sanitizer_hooks, include_directories: [inc_public, inc_core],
    c_args: ['-DMUSTER_PLUGINDIR="@0@"'.format(plugindir), '-DMUSTER_PLUGINDIR_FROM_DAEMON="@0@"'.format(ways['to_plugins'])],
    link_with: [mu_runtime, static_plugin_libs], dependencies: [dep_ltdl, dep_uv], install: true, install_dir: libexecdir)
# The daemon reads this file when it starts (process/version.h). No program depends on it, so a new commit compiles and links nothing.
build_name = custom_target('build_name', output: 'build-name', command: find_program('../scripts/build-name'), capture: true,
    build_always_stale: true, build_by_default: true, install: true, install_dir: libexecdir)
# Plugins of all versions look for muster-container beside the daemon.
helper_links = []
foreach name, program : helper_programs
    helper_links += custom_target(name + '_link', output: 'muster-' + name, command: ['ln', '-sf', '../muster-' + name, '@OUTPUT@'], depends: program)
endforeach

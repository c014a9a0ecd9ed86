# Each folder's meson.build names its sources.
inc_plugins = [inc_public, inc_lib]
lib_kwargs = {'include_directories': inc_plugins, 'pic': true, 'gnu_symbol_visibility': 'hidden'}
foreach folder : ['base', 'domain', 'system', 'tls', 'gzip', 'codec', 'credentials', 'join', 'backup', 'store', 'checks', 'probe']
    subdir(folder)
endforeach
foreach list : is_batched ? ['base_sources', 'domain_sources', 'definition_sources', 'codec_sources'] : []
    set_variable(list, run_command(batch, list, get_variable(list), check: true).stdout().strip().split('\n'))
endforeach

# The folders base and domain need only the C library. The programs, the locked plugins and the tests link them statically. The other
# plugins link the same code as libmuster.so, which exports only the symbols that are marked MU_API.
mu_plain = static_library('mu_plain', plain_sources, kwargs: lib_kwargs, dependencies: dep_m)
mu_base = static_library('mu_base', base_sources, container_sources, domain_sources, definition_sources, objects: mu_plain.extract_all_objects(recursive: false), kwargs: lib_kwargs, dependencies: dep_m)

mu_codec = static_library('mu_codec', codec_sources, kwargs: lib_kwargs, link_with: mu_base, dependencies: dep_jansson)
mu_system = static_library('mu_system', system_sources, kwargs: lib_kwargs, c_args: '-DMUSTER_LIBEXECDIR="@0@"'.format(libexecdir),
    link_with: mu_base, dependencies: [loaded_deps, dep_uv.partial_dependency(compile_args: true, includes: true), dep_dl, dep_threads])
mu_tls = static_library('mu_tls', tls_sources, kwargs: lib_kwargs, link_with: mu_base, dependencies: [loaded_deps, dep_dl, dep_threads])
mu_gzip = static_library('mu_gzip', gzip_sources, kwargs: lib_kwargs, link_with: mu_base, dependencies: dep_zlib)
mu_credentials = static_library('mu_credentials', credentials_sources, kwargs: lib_kwargs, link_with: [mu_codec, mu_tls],
    dependencies: [loaded_deps, dep_jansson])
mu_join = static_library('mu_join', join_sources, kwargs: lib_kwargs, link_with: [mu_credentials, mu_system], dependencies: [loaded_deps, dep_jansson])
mu_backup = static_library('mu_backup', backup_sources, kwargs: lib_kwargs, link_with: mu_base)
mu_store = static_library('mu_store', store_sources, kwargs: lib_kwargs, link_with: mu_backup)
mu_checks = static_library('mu_checks', checks_sources, kwargs: lib_kwargs, link_with: mu_base)
mu_probe = static_library('mu_probe', probe_sources, kwargs: lib_kwargs, link_with: mu_system, dependencies: [loaded_deps, dep_uv])

# What the plugins of this tree share beside the kit. It is one archive, from which a plugin links only the files that it calls.
common_sources = []
foreach folder : ['kit', 'apps', 'containers', 'peers', 'rights', 'services/traffic', 'views']
    subdir(folder)
endforeach
plug_common = static_library('plug_common', common_sources, kwargs: lib_kwargs, link_with: [plug_kit, plug_settings])
dep_common = declare_dependency(link_with: [plug_common, plug_older_words], dependencies: dep_kit)
libmuster = shared_library('muster', link_whole: [mu_base, plug_describe], link_with: plug_common, dependencies: dep_m,
    version: meson.project_version(), soversion: '0', install: true)
dep_images = declare_dependency(link_with: [plug_images, plug_describe], dependencies: [dep_common, dep_jansson])
dep_json_routes = declare_dependency(dependencies: [dep_common, dep_jansson, dep_http_wire])
dep_program_run = declare_dependency(dependencies: [dep_common, dep_uv])

subdir('os')
subdir('mesos')
subdir('launch')
subdir('records')
subdir('cron')
subdir('jobs')
subdir('definitions')
subdir('definitions/jobs')
subdir('services')
subdir('zk')

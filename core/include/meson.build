install_subdir('muster', install_dir: get_option('includedir'), exclude_files: ['locked/meson.build', 'locked/build-id.sh'])
examplesdir = get_option('datadir') / 'muster' / 'examples'
pkgconfig_variables = {'plugindir': '${prefix}' / get_option('libdir') / 'muster' / 'plugins', 'examplesdir': '${prefix}' / examplesdir,
    'programdir': '${prefix}' / get_option('libexecdir') / 'muster'}
# With the run path, a plugin also finds libmuster.so in an installation that the system's loader does not search.
import('pkgconfig').generate(libmuster, name: 'muster', description: 'plugin ABI of the Muster cluster manager',
    libraries: get_option('prefix') == '/usr' ? [] : '-Wl,-rpath,${libdir}', variables: pkgconfig_variables)

# The kit, for plugins outside this repository: lib/kit, the model of mounts, and the parts of lib/base that hold none of the core's types.
copy_headers = find_program('../../scripts/install-headers')
archive_libdir = '${prefix}' / get_option('libdir') / 'muster'
kit_objects = [plug_kit.extract_all_objects(recursive: false), plug_mounts.extract_all_objects(recursive: false), mu_plain.extract_all_objects(recursive: false)]
# The daemon needs these libraries too. With their sonames, a plugin links without their packages for developers.
kit_libraries = ['-l:libuv.so.1', '-lm']
if is_variable('llhttp_lib')
    kit_objects += llhttp_lib.extract_all_objects(recursive: false)
else
    llhttp_facts = run_command('readelf', '-d', dep_llhttp.get_variable('libdir', default_value: '') / 'libllhttp.so', env: {'LC_ALL': 'C'}, check: false).stdout()
    kit_libraries += llhttp_facts.contains('soname: [') ? '-l:' + llhttp_facts.split('soname: [')[1].split(']')[0] : '-lllhttp'
endif
kit_libraries += ['-Wl,--exclude-libs,ALL', '-Wl,-z,defs']
static_library('muster-kit', objects: [kit_objects, plug_map.extract_all_objects(recursive: false)], install: true, install_dir: get_option('libdir') / 'muster')
kit_headers = ['kit', 'apps/mounts/mounts.h']
foreach name : ['alloc', 'base64', 'check', 'hash', 'heap', 'host_calls', 'list', 'map', 'parse', 'sm', 'utf8', 'vec']
    kit_headers += 'base' / name + '.h'
endforeach
meson.add_install_script(copy_headers, meson.project_source_root() / 'lib', get_option('prefix') / get_option('includedir') / 'muster-kit', kit_headers)
import('pkgconfig').generate(name: 'muster-kit', description: 'routes, records, child programs and calls to masters, for plugins of Muster',
    subdirs: 'muster-kit', extra_cflags: '-D_GNU_SOURCE', requires: ['muster', 'jansson'], variables: pkgconfig_variables,
    libraries: ['-L' + archive_libdir, '-lmuster-kit', kit_libraries])

# What the Docker and the native containerizer share. They include nothing else of lib/, and so read no label and no parameter of the type DOCKER.
containers_headers = ['apps/app_of_task.h', 'apps/project_secrets.h', 'apps/task_files.h', 'credentials/digest.h', 'kit/http_wire.h', 'system/curl_library.h']
foreach folder, names : {
    'containers': '''abilities cgroup_usage codec_dns codec_rlimits containerizer_flags empty_directory handover linux_info nest oom output_limit output_times
        private_dirs refill rlimits sandbox_file stop_plan subpaths task_dns task_network users''',
    'containers/docker': 'description fields hidden_data host_names host_settings text values',
    'containers/images': 'built codec_credentials codec_gc_config codec_oci credentials disk fallback kept pins repo_digests repository',
    'interfaces': 'engine_network engine_test pushed_images transit'}
    foreach name : names.split()
        containers_headers += folder / name + '.h'
    endforeach
endforeach
plug_loaders = static_library('plug_loaders', '../../lib/credentials/digest.c', '../../lib/tls/openssl_library.c', '../../lib/system/curl_library.c',
    kwargs: lib_kwargs, dependencies: loaded_deps)
containers_objects = [plug_images.extract_all_objects(recursive: false), plug_common.extract_objects(containerizer_sources),
    plug_loaders.extract_all_objects(recursive: false)]
static_library('muster-containers', objects: containers_objects, install: true, install_dir: get_option('libdir') / 'muster')
meson.add_install_script(copy_headers, meson.project_source_root() / 'lib', get_option('prefix') / get_option('includedir') / 'muster-containers', containers_headers)
if is_variable('llhttp_lib') # the kit has its code
    install_headers(llhttp_inc[1] / 'llhttp.h', subdir: 'muster-containers')
endif
import('pkgconfig').generate(name: 'muster-containers', description: 'images, users, logs and volumes, for containerizers of Muster',
    subdirs: 'muster-containers', requires: ['muster-kit'] + (is_variable('llhttp_lib') ? [] : ['libllhttp']),
    variables: pkgconfig_variables, libraries: ['-L' + archive_libdir, '-lmuster-containers'])
subdir('muster/locked')

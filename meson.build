project('muster', 'c',
    version: '0.7.0',
    license: 'Apache-2.0',
    meson_version: '>= 1.0.0',
    default_options: ['warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false', 'b_pie=true'])

cc = meson.get_compiler('c')
if (cc.get_id() == 'gcc' and cc.version().version_compare('< 16')) or not cc.has_argument('-std=c23')
    error('Muster needs GCC 16, or a clang that knows C23. Remove the build directory, and name such a compiler in CC, as in CC=clang-22')
endif
add_project_arguments('-std=c23', language: 'c') # the option c_std takes this value only from Meson 1.4 on
fs = import('fs')
is_macos = host_machine.system() == 'darwin'
if is_macos and not get_option('client_only')
    error('Masters and agents need Linux. On macOS, build the CLI with -Dclient_only=true')
endif

# The small system of docs/how-to/install.md.
minimal_plugins = [
    'election_zk', 'election_in_memory', 'registry_replicated_log', 'registry_in_memory', 'containerizer_docker', 'containerizer_mesos',
    'api_mesos', 'api_mesos_v0', 'api_mesos_v1', 'api_marathon', 'framework_apps',
    'registry_zk', # keeps the apps of masters with --zk
    'extension_state_check', # warns of flags that would lose the apps
    'api_muster', 'api_ui', # the commands and the web page
    'extension_fetcher', 'extension_file_access', 'extension_usage', # `uris`, /files and /monitor/statistics of those APIs
]
chosen_plugins = get_option('plugins')
is_minimal = 'minimal' in chosen_plugins and 'all' not in chosen_plugins
if is_minimal
    # Most further plugins keep their records in the extension `store`.
    chosen_plugins += minimal_plugins + (chosen_plugins.length() > 1 ? ['extension_store'] : [])
    message('-Dplugins=minimal builds no tests, because they need all plugins.')
endif
has_tests = get_option('tests') and not is_minimal and not get_option('client_only')
# A library or a helper program that only one plugin needs is left out with that plugin. The tests use the parts of all plugins.
needs_parts_of = {}
foreach name : ['api_traffic', 'containerizer_mesos', 'extension_alerts', 'extension_backups', 'extension_certificates', 'extension_floating', 'extension_history', 'extension_people']
    needs_parts_of += {name: name in chosen_plugins or 'all' in chosen_plugins or has_tests or get_option('fuzz')}
endforeach

warnings = [
    '-Wshadow', '-Wconversion', '-Wno-sign-conversion', '-Wstrict-prototypes', '-Wmissing-prototypes',
    '-Wold-style-definition', '-Wundef', '-Wpointer-arith', '-Wcast-qual', '-Wcast-align', '-Wwrite-strings',
    '-Wformat=2', '-Wvla', '-Wnull-dereference', '-Wdouble-promotion', '-Wswitch-enum', '-Wimplicit-fallthrough',
    '-Wframe-larger-than=8192',
    '-Werror=implicit-function-declaration', '-Werror=incompatible-pointer-types', '-Werror=int-conversion',
    '-Werror=return-type', '-Werror=format',
]
if cc.get_id() == 'gcc'
    warnings += ['-Wlogical-op', '-Wduplicated-cond', '-Wduplicated-branches', '-Wjump-misses-init']
else
    # Anonymous enums are our integer constants.
    warnings += ['-Wno-enum-float-conversion', '-Wcomma', '-Wconditional-uninitialized', '-Wmissing-variable-declarations']
endif
# One question to the compiler is usually enough.
add_project_arguments(cc.has_multi_arguments(warnings) ? warnings : cc.get_supported_arguments(warnings), language: 'c')
add_project_arguments('-D_GNU_SOURCE', '-DMUSTER_VERSION="@0@"'.format(meson.project_version()), language: 'c')
if is_macos
    missing_posix = meson.project_source_root() / 'lib/os/macos_posix'
    add_project_arguments('-idirafter', missing_posix, '-include', missing_posix / 'calls.h', language: 'c')
endif
if get_option('optimization') not in ['0', 'g'] and get_option('b_sanitize') == 'none'
    add_project_arguments(cc.get_supported_arguments('-D_FORTIFY_SOURCE=2', '-fstack-protector-strong', '-fstack-clash-protection'), language: 'c')
endif
sanitizing = get_option('b_sanitize') != 'none'
if sanitizing
    add_project_arguments('-DMU_SANITIZING', language: 'c') # the compilers have no common macro for that
endif
sanitizer_hooks = get_option('b_sanitize').contains('address') ? files('lib/system/sanitizer_hooks.c') : [] # for each program
if get_option('fuzz')
    # Without coverage feedback from the code under test, libFuzzer only guesses.
    add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
    add_project_link_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif
# Without tests, which link single object files, the longer lists of sources are compiled in groups. That takes much less time.
is_batched = not has_tests and not get_option('fuzz')
batch = [import('python').find_installation(), '-IS', files('scripts/batch-sources'), meson.project_build_root() / 'batches']
if is_batched
    add_project_arguments('-pipe', '-iquote', meson.project_source_root(), '-fmacro-prefix-map=' + meson.project_source_root() + '/=', language: 'c')
    if get_option('debug') and get_option('optimization') == '2'
        add_project_arguments('-g1', language: 'c') # enough for backtraces with lines; full debug information takes a seventh longer
    endif
    # Otherwise each plugin gets whole groups of a static library, and they take memory. The package of scripts/test needs none of this.
    if get_option('debug') or get_option('optimization') != '0'
        add_project_arguments('-ffunction-sections', '-fdata-sections', language: 'c')
        add_project_link_arguments(is_macos ? '-Wl,-dead_strip' : '-Wl,--gc-sections', language: 'c')
    endif
endif
# --exclude-libs hides the symbols of static libraries, so that a plugin exports only its descriptor.
plugin_link_args = ['-Wl,-z,now', '-Wl,-z,relro', '-Wl,--exclude-libs,ALL']
if not sanitizing
    plugin_link_args += '-Wl,-z,defs'
endif
# The loader reads a plugin's whole relocation table, so the table stays in memory. glibc 2.36 and later can load a packed table.
# Some versions of mold write one that glibc rejects.
if cc.get_linker_id() == 'ld.bfd' and cc.has_header_symbol('elf.h', 'DT_RELR')
    plugin_link_args += cc.get_supported_link_arguments('-Wl,-z,pack-relative-relocs')
endif

dep_jansson = dependency('jansson', version: '>= 2.14')
dep_yaml = dependency('yaml-0.1', version: '>= 0.2.5') # for the command line
dep_curl = dependency('libcurl', version: get_option('client_only') ? '>= 7.76' : '>= 7.84')
dep_ssl = dependency('openssl', version: '>= 3.0')
# lib/system/curl_library.c and lib/tls/openssl_library.c load libcurl and OpenSSL at run time, so the build needs only their headers.
loaded_deps = [dep_curl.partial_dependency(compile_args: true, includes: true), dep_ssl.partial_dependency(compile_args: true, includes: true)]
dep_dl = cc.find_library('dl', required: false)
dep_m = cc.find_library('m', required: false)
inc_public = include_directories('core/include')
inc_lib = include_directories('lib')

# Find llhttp with pkg-config if possible. Debian 12 has only llhttp's sources, in the package node-llhttp.
dep_llhttp = dependency('libllhttp', required: false)
if not dep_llhttp.found()
    llhttp_src = '/usr/share/llhttp'
    if not fs.exists(llhttp_src / 'llhttp.c')
        error('llhttp is missing: install the package libllhttp-dev (on Debian 12: node-llhttp), or any libllhttp with a pkg-config file')
    endif
    llhttp_inc = ['-isystem', '/usr/share/include/llhttp']
    llhttp_lib = static_library('llhttp_embedded',
        llhttp_src / 'api.c', llhttp_src / 'http.c', llhttp_src / 'llhttp.c',
        c_args: llhttp_inc + ['-w', '-DLLHTTP_STRICT_MODE=1'], pic: true)
    dep_llhttp = declare_dependency(link_with: llhttp_lib, compile_args: llhttp_inc)
endif

# The program `muster` is one file that masters hand out, so it contains these libraries. Taken whole, the archives win over the
# shared libraries that other parts name, and the linker then leaves those out. On macOS, it uses Homebrew's shared libraries.
client_link_args = []
client_libraries = {'jansson': dep_jansson, 'yaml': dep_yaml} + (is_variable('llhttp_lib') ? {} : {'llhttp': dep_llhttp})
foreach name, library : sanitizing or is_macos ? {} : client_libraries
    archive = library.get_variable('libdir', default_value: '') / 'lib' + name + '.a'
    if fs.is_absolute(archive) and fs.exists(archive)
        client_link_args += '-Wl,--whole-archive,@0@,--no-whole-archive'.format(archive)
    else
        message('There is no @0@, so each machine that runs the program muster needs that library.'.format(archive))
    endif
endforeach
# A sanitizer's runtime is an archive too, and libraries must find its malloc().
client_link_args += sanitizing or is_macos ? [] : ['-Wl,--exclude-libs,ALL']

plugindir = get_option('prefix') / get_option('libdir') / 'muster' / 'plugins'
libexecdir = get_option('prefix') / get_option('libexecdir') / 'muster'
# The relative paths between the installed parts. With them, the parts find each other in an installation that was moved.
ways = {}
foreach name, ends : {'to_daemon': [get_option('prefix') / get_option('bindir'), libexecdir], 'to_plugins': [libexecdir, plugindir],
        'to_command': [libexecdir, get_option('prefix') / get_option('bindir')]}
    shared = ''
    way = ''
    foreach part : ends[0].split('/')
        if way == '' and ends[1].startswith(shared + part + '/')
            shared += part + '/'
        elif part not in ['', '.']
            way += '../'
        endif
    endforeach
    ways += {name: way + ('^' + ends[1]).replace('^' + shared, '')}
endforeach

if get_option('client_only')
    subdir('lib/os')
    mu_cli_parts = static_library('mu_client', client_lib_sources, include_directories: [inc_public, inc_lib],
        c_args: '-DMUSTER_LIBEXECDIR="@0@"'.format(libexecdir), dependencies: [loaded_deps, dep_jansson, dep_llhttp, dep_dl, dep_m])
    subdir('cli')
    muster = executable('muster', 'cli/main.c', sanitizer_hooks, include_directories: [inc_public, inc_lib, inc_cli], link_with: mu_cli, link_args: client_link_args,
        dependencies: [loaded_deps, dep_jansson], install: true)
    # These tests need only the client.
    dep_cmocka = dependency('cmocka', method: 'pkg-config', required: false)
    if get_option('tests') and dep_cmocka.found()
        subdir('tests/client')
        subdir('tests/translation')
    endif
    subdir_done()
endif

dep_uv = dependency('libuv', version: '>= 1.44')
if needs_parts_of['api_traffic'] or needs_parts_of['extension_certificates']
    dep_ldns = dependency('ldns', version: '>= 1.8') # for muster-names and muster-certificate
endif
dep_zlib = dependency('zlib')
dep_seccomp = dependency('libseccomp', version: '>= 2.5', required: false) # for --seccomp_profile_name
dep_threads = dependency('threads')
dep_ltdl = cc.find_library('ltdl', has_headers: 'ltdl.h')

inc_core = [include_directories('core', 'cli/modes'), inc_lib]

# If the web page is not built, the default of --api does not contain "ui".
esbuild = find_program('esbuild', required: get_option('ui'))
dep_wslay = cc.find_library('wslay', has_headers: 'wslay/wslay.h', required: get_option('ui'))
ui_needs = {
    'esbuild': esbuild.found(),
    'libwslay-dev': dep_wslay.found(),
    'node-react-dom': fs.exists('/usr/share/nodejs/react-dom/package.json'),
    'node-chart.js': fs.exists('/usr/share/nodejs/chart.js/package.json'),
    'node-xterm': fs.exists('/usr/share/nodejs/xterm/package.json') or fs.exists('/usr/share/nodejs/@xterm/xterm/package.json'),
}
ui_lacks = []
foreach package, is_found : ui_needs
    ui_lacks += is_found ? [] : [package]
endforeach
wants_ui = get_option('ui').allowed() and ('all' in chosen_plugins or 'api_ui' in chosen_plugins)
has_ui = wants_ui and ui_lacks.length() == 0
if wants_ui and not has_ui
    ui_advice = 'The web UI cannot be built. Install what Debian calls @0@, or use -Dui=disabled'.format(', '.join(ui_lacks))
    if get_option('ui').enabled()
        error(ui_advice)
    endif
    warning(ui_advice)
endif
has_v0 = 'all' in chosen_plugins or 'api_mesos_v0' in chosen_plugins
has_v1 = 'all' in chosen_plugins or 'api_mesos_v1' in chosen_plugins # the default of --mesos_v1

subdir('lib')
subdir('core/include')
mu_cli_parts = [mu_join, mu_backup, mu_system, json_texts, plug_images, plug_kit, plug_merge, plug_older_words, plug_settings, plug_tunnel, plug_volume_files]
subdir('cli')
subdir('plugins')
# The supervisor of native containers. It is installed beside the daemon.
muster_container = executable('muster-container', muster_container_sources, sanitizer_hooks, plug_libc_sources,
    include_directories: inc_plugins, link_args: muster_container_link_args, pie: muster_container_link_args.length() == 0, install: true, install_dir: libexecdir)
# The fetcher of a task's files, for all containerizers. It is installed beside the daemon too.
muster_fetcher = executable('muster-fetcher', muster_fetcher_sources, sanitizer_hooks, include_directories: inc_plugins, link_with: mu_system,
    dependencies: [loaded_deps, dep_kit, dep_threads], install: true, install_dir: libexecdir)
helper_programs = {'container': muster_container, 'fetcher': muster_fetcher}
# It pulls the images of native containers.
if needs_parts_of['containerizer_mesos']
    dep_image_decoders = declare_dependency(sources: image_decoder_sources,
        dependencies: [dep_images, dependency('libarchive', version: '>= 3.6'), dependency('libisal', version: '>= 2.30')])
    muster_image = executable('muster-image', muster_image_sources, sanitizer_hooks, include_directories: inc_plugins, link_with: mu_system,
        c_args: ['-iquote', native_source_dir], dependencies: [loaded_deps, dep_image_decoders, dep_threads, dependency('libcrypto'),
            dependency('libseccomp', version: '>= 2.5')], install: true, install_dir: libexecdir)
    helper_programs += {'image': muster_image}
endif
# The name server of a host, which the plugin api/traffic starts.
if needs_parts_of['api_traffic']
    subdir('plugins/api/traffic/names')
    dep_names = declare_dependency(link_with: [static_library('names_pure', names_pure_sources, include_directories: inc_plugins, dependencies: dep_ldns), mu_system],
        dependencies: [dep_services, dep_ldns])
    muster_names = executable('muster-names', names_io_sources, sanitizer_hooks, include_directories: inc_plugins, dependencies: [dep_names, dep_uv], install: true, install_dir: libexecdir)
    helper_programs += {'names': muster_names}
endif
# The steps of backups and moves, which the extension `backups` starts.
if needs_parts_of['extension_backups']
    subdir('plugins/extension/backups/program')
    muster_volume = executable('muster-volume', volume_sources, sanitizer_hooks, include_directories: [inc_plugins, include_directories('plugins/extension/backups')],
        link_with: mu_system, dependencies: [dep_json_routes, dep_jansson], install: true, install_dir: libexecdir)
    helper_programs += {'volume': muster_volume}
endif
# It sends one message of the extension `alerts`.
if needs_parts_of['extension_alerts']
    alert_sources = []
    foreach name : ['mail', 'main', 'smtp', 'transfer', 'web', 'words']
        alert_sources += 'plugins/extension/alerts/program' / name + '.c'
    endforeach
    muster_alert = executable('muster-alert', alert_sources, sanitizer_hooks, include_directories: inc_plugins,
        link_with: mu_base, dependencies: [dep_curl, dep_jansson], install: true, install_dir: libexecdir)
    helper_programs += {'alert': muster_alert}
endif
# The steps of the extension `certificates`.
if needs_parts_of['extension_certificates']
    muster_certificate = executable('muster-certificate', certificate_sources, sanitizer_hooks, include_directories: inc_plugins,
        link_with: mu_system, dependencies: [loaded_deps, dep_json_routes, dep_ssl, dep_ldns], install: true, install_dir: libexecdir)
    helper_programs += {'certificate': muster_certificate}
endif
# It keeps one address of the extension `floating`.
if needs_parts_of['extension_floating']
    muster_address = executable('muster-address', keeper_sources, sanitizer_hooks, include_directories: inc_plugins,
        link_with: mu_system, dependencies: dep_floating, install: true, install_dir: libexecdir)
    helper_programs += {'address': muster_address}
endif
subdir('cli/modes')
subdir('core')

# `muster init` and the joins write flags of these plugins.
setup_lacks = []
foreach name : is_minimal ? ['api_secrets', 'api_services', 'api_traffic', 'extension_identities', 'extension_join_server', 'extension_masters'] : []
    setup_lacks += name in chosen_plugins ? [] : [name]
endforeach
# The command line. Because of link_depends, everything that needs it also gets the daemon.
muster = executable('muster', 'cli/main.c', sanitizer_hooks, include_directories: [inc_public, inc_lib, inc_cli], link_with: mu_cli, link_depends: [muster_daemon, helper_links], install: true,
    link_args: client_link_args, c_args: is_minimal ? '-DMUSTER_SETUP_LACKS="@0@"'.format(','.join(setup_lacks)) : [])
if has_tests or get_option('fuzz') or get_option('contract')
    subdir('tests')
endif
subdir('docs')

# docs/architecture.md shows which folder may include which. Each folder's meson.build adds its sources.
install_subdir('include/muster', install_dir: get_option('includedir'))

base_sources = []
domain_sources = []
election_sources = []
master_sources = []
agent_sources = []
scheduler_sources = []
codec_sources = []
runtime_sources = []
subdir('base')
subdir('domain')
subdir('election')
subdir('master')
subdir('agent')
subdir('scheduler')
subdir('codec')
subdir('mesos')
foreach folder : ['system', 'tls', 'access', 'join', 'http', 'journal', 'host', 'files', 'flags', 'loader', 'link', 'v0', 'backup', 'drivers', 'operator', 'cli', 'process']
    subdir(folder)
endforeach

# The folders base and domain need only the C library. The executable and the tests link them statically. Plugins link the same
# code as libmuster.so, which exports only the symbols that are marked MU_API.
mu_base = static_library('mu_base', base_sources, domain_sources,
    include_directories: [inc_public, inc_core], gnu_symbol_visibility: 'hidden', pic: true, dependencies: dep_m)
libmuster = shared_library('muster', link_whole: mu_base, dependencies: dep_m,
    version: meson.project_version(), soversion: '0', install: true)
import('pkgconfig').generate(libmuster, name: 'muster', description: 'plugin ABI of the Muster cluster manager',
    variables: {'plugindir': '${prefix}' / get_option('libdir') / 'muster' / 'plugins'})

pure_kwargs = {'include_directories': [inc_public, inc_core], 'pic': true, 'gnu_symbol_visibility': 'hidden'}
mu_election = static_library('mu_election', election_sources, kwargs: pure_kwargs, link_with: mu_base)
mu_master = static_library('mu_master', master_sources, kwargs: pure_kwargs, link_with: mu_base)
mu_agent = static_library('mu_agent', agent_sources, kwargs: pure_kwargs, link_with: mu_base)
mu_scheduler = static_library('mu_scheduler', scheduler_sources, kwargs: pure_kwargs, link_with: mu_base)
mu_codec = static_library('mu_codec', codec_sources, kwargs: pure_kwargs, link_with: mu_base, dependencies: dep_jansson)
mu_mesos = static_library('mu_mesos', mesos_sources, kwargs: pure_kwargs, link_with: [mu_mesos_types, mu_codec, mu_base],
    dependencies: [dep_mesos, dep_jansson])
# system/curl_library.c and tls/openssl_library.c load libcurl and OpenSSL at run time, so the build needs only their headers.
loaded_deps = [dep_curl.partial_dependency(compile_args: true, includes: true), dep_ssl.partial_dependency(compile_args: true, includes: true)]
runtime_deps = [loaded_deps, dep_uv, dep_zlib, dep_llhttp, dep_jansson, dep_ltdl, dep_dl, dep_threads, dep_m]
mu_runtime = static_library('mu_runtime', runtime_sources, include_directories: [inc_public, inc_core, include_directories('../plugins')],
    pic: true, gnu_symbol_visibility: 'hidden',
    c_args: ['-DMUSTER_VERSION="@0@"'.format(meson.project_version()), '-DMUSTER_PAGE_API="@0@"'.format(has_ui ? ',ui' : ''),
        '-DMUSTER_V0_API="@0@"'.format(has_v0 ? ',mesos_v0' : '')],
    link_with: [mu_base, mu_election, mu_master, mu_agent, mu_scheduler, mu_codec, mu_mesos], dependencies: [runtime_deps, dep_mesos])

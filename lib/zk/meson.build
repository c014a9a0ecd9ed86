# Sessions with ZooKeeper through libzookeeper_mt, for three plugins. This is not a plugin.
zk_url_source = files('flags.c', 'url.c') # tests link these two alone
mu_zk_url = static_library('mu_zk_url', 'zk_url.c', kwargs: lib_kwargs, link_with: mu_base) # for the daemon
needs_zookeeper = false
foreach name : ['all', 'election_zk', 'registry_zk', 'registry_replicated_log']
    needs_zookeeper = needs_zookeeper or name in chosen_plugins
endforeach
lib_zookeeper = cc.find_library('zookeeper_mt', has_headers: 'zookeeper/zookeeper.h', required: false)
has_zookeeper = lib_zookeeper.found() and cc.has_function('zoo_set_servers_resolution_delay', dependencies: lib_zookeeper)
if has_zookeeper
    # TLS and SASL are options of the library's build. Its header declares their functions only with these macros.
    zk_args = ['-DTHREADED', '-DZKS_WITH_LIBRARY']
    zk_deps = [lib_zookeeper, dep_uv, dep_threads]
    if cc.has_function('zookeeper_init_ssl', dependencies: lib_zookeeper)
        zk_args += '-DHAVE_OPENSSL_H'
    endif
    if cc.has_function('zookeeper_init_sasl', dependencies: lib_zookeeper)
        zk_args += '-DHAVE_CYRUS_SASL_H'
        zk_deps += cc.find_library('sasl2', has_headers: 'sasl/sasl.h')
    endif
    zk_session = static_library('zk_session', zk_url_source, files('calls.c', 'link.c', 'servers.c', 'session.c'),
        kwargs: lib_kwargs, c_args: zk_args, dependencies: zk_deps)
    dep_zk_session = declare_dependency(link_with: zk_session, include_directories: include_directories('..'), dependencies: zk_deps)
elif needs_zookeeper
    error('libzookeeper_mt is missing or too old: install the package libzookeeper-mt-dev (3.8 or later), or leave',
        'election_zk, registry_zk and registry_replicated_log out of -Dplugins')
else
    dep_zk_session = disabler() # leaves out the tests of these plugins, too
endif

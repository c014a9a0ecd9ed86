# Code that the tests share. Link with test_dep to get the real host services on a real loop, and the core's runtime library.
if dep_cmocka.found()
    test_invariants = static_library('test_invariants', 'agent_invariants.c', 'allocator_invariants.c', 'master_invariants.c', include_directories: test_inc, dependencies: dep_jansson)
    test_lib_sources = ['test_host.c', 'killed_writer.c', 'zk_servers.c', 'freeze.c', 'certs.c', 'test_tls.c', 'strict.c']
    test_link_args = ['-Wl,--undefined=test_be_strict']
    if get_option('b_sanitize') == 'thread'
        test_lib_sources += 'seen_closes.c'
        test_link_args += '-Wl,--undefined=syscall' # otherwise the linker takes syscall() from the C library
    endif
    test_lib = static_library('muster_testlib', test_lib_sources,
        include_directories: test_inc, c_args: test_args, dependencies: [dep_cmocka, dep_uv, dep_ssl])
    test_dep = declare_dependency(link_with: [test_lib, mu_runtime],
        include_directories: test_inc, compile_args: test_args, link_args: test_link_args, dependencies: [dep_cmocka, dep_uv, dep_threads])
    # For tests that call functions of these plugins.
    test_v1_dep = declare_dependency(link_with: plugin_parts['api_mesos_v1'], dependencies: [test_dep, dep_mesos])
    test_v0_dep = declare_dependency(link_with: plugin_parts['api_mesos_v0'], dependencies: [test_dep, dep_mesos])
endif

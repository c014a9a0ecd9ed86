# Code that the election and the registry on ZooKeeper share. It is not a plugin.
zk_url_source = files('flags.c', 'url.c') # tests link these two alone
zk_protocol_source = files('protocol.c')
zk_answer_sources = files('answers.c', 'errors.c', 'operations.c', 'requests.c', 'watches.c') # a fuzzer links these files with a fake session
zk_session = static_library('zk_session', zk_url_source, zk_protocol_source, zk_answer_sources,
    files('connection.c', 'link.c', 'servers.c', 'session.c'),
    include_directories: inc_plugins, dependencies: dep_uv, gnu_symbol_visibility: 'hidden', pic: true)
dep_zk_session = declare_dependency(link_with: zk_session, include_directories: include_directories('..'), dependencies: dep_uv)

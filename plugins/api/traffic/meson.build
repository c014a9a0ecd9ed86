# The folder names/ is a program of its own, which the top-level meson.build builds.
traffic_sources = files('addresses.c', 'claims.c', 'codec_askers.c', 'duties.c', 'feed.c', 'local_table.c', 'name_server.c', 'netlink.c', 'network.c', 'plugin.c',
    'port_filter.c', 'program.c', 'store.c', 'table_watch.c')
traffic_sources += files('private/calls.c', 'private/chains.c', 'private/direct.c', 'private/drains.c', 'private/engine_rules.c', 'private/filter.c', 'private/forwarding.c', 'private/rules.c')
traffic_sources += files('private/leases.c', 'private/links.c', 'private/loss.c', 'private/paths.c', 'private/plan.c', 'private/private.c', 'private/routes.c', 'private/tunnel.c')
traffic_sources += files('transit/barriers.c', 'transit/guard.c', 'transit/sides.c', 'transit/sysctl.c', 'transit/watch.c')
subdir('haproxy')
plugin_list += {'api_traffic': {'sources': traffic_sources + traffic_haproxy_sources,
    'deps': [dep_services, dep_common, dep_images, dep_http_wire, dep_threads, dep_uv, dep_ssl.partial_dependency(compile_args: true, includes: true),
        declare_dependency(include_directories: '.', compile_args: '-DTRF_LIBEXECDIR="@0@"'.format(libexecdir))]}}

inc_mesos_v0 = include_directories('.')
mesos_v0_sources = files(
    'executors/executor_links.c',
    'executors/reach.c',
    'executors/v0_agent.c',
    'plugin.c',
    'scheduler/address_book.c',
    'scheduler/calls.c',
    'scheduler/dial_rules.c',
    'scheduler/events.c',
    'scheduler/links.c',
    'scheduler/server.c',
    'scheduler/sign_in.c',
    'wire/address.c',
    'wire/inbox.c',
    'wire/outbox.c',
)
plugin_list += {'api_mesos_v0': {'sources': mesos_v0_sources, 'locked': true,
    'deps': [declare_dependency(include_directories: inc_mesos_v0, link_with: [mu_mesos, mu_codec]), dep_mesos, dep_common, dep_uv, dep_http_wire]}}

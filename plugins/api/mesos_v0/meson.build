inc_mesos_v0 = include_directories('.')
mesos_v0_wire_sources = files(
    'wire/address.c',
    'wire/inbox.c',
    'wire/outbox.c',
)
mesos_v0_master_sources = files(
    'scheduler/address_book.c',
    'scheduler/calls.c',
    'scheduler/dial_rules.c',
    'scheduler/events.c',
    'scheduler/links.c',
    'scheduler/server.c',
    'scheduler/sign_in.c',
)
mesos_v0_agent_sources = files(
    'executors/executor_links.c',
    'executors/reach.c',
    'executors/v0_agent.c',
)
plugin_list += {'api_mesos_v0': {'sources': files('plugin.c'), 'deps': []}}

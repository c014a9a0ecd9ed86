# The top-level meson.build builds program/ as build/muster-address.
floating_shared = static_library('floating_shared', files('address.c', 'codec.c', 'host/gateway.c', 'host/links.c', 'host/tools.c', 'program/machine.c'),
    kwargs: lib_kwargs, link_with: mu_system, dependencies: [dep_kit, dep_map], build_by_default: false)
dep_floating = declare_dependency(link_with: floating_shared, include_directories: '.', dependencies: [dep_kit, dep_map])
keeper_sources = files('program/child.c', 'program/keepalived.c', 'program/keeper.c', 'program/kernel.c', 'program/main.c')
plugin_list += {'extension_floating': {'deps': [dep_floating], 'sources': files('agent/chores.c', 'agent/driver.c', 'agent/keepers.c', 'agent/stance.c',
    'contact/contact.c', 'contact/notices.c', 'contact/rounds.c', 'leader/codec_routes.c', 'leader/driver.c', 'leader/rules.c', 'leader/views.c', 'plugin.c')}}

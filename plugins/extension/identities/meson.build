plugin_list += {'extension_identities': {'always': true,
    'sources': files('agent.c', 'book.c', 'codec.c', 'copies.c', 'handout.c', 'peers.c', 'plugin.c', 'routes.c', 'rule.c', 'seats.c', 'secret.c'),
    'deps': [dep_json_routes, dep_map, declare_dependency(link_with: mu_join)]}}

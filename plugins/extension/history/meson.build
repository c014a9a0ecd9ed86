plugin_list += {'extension_history': {'sources': files('copies.c', 'database.c', 'events.c', 'plugin.c', 'routes.c', 'series.c', 'versions.c', 'worker.c'),
    'deps': [dep_marathon_definitions, dep_json_routes, dependency('sqlite3', version: '>= 3.38'), declare_dependency(include_directories: '.')]}}

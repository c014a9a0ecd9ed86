plugin_list += {'extension_people': {
    'sources': files('admin_password.c', 'book.c', 'codec_admin_file.c', 'driver.c', 'hashes.c', 'manage.c', 'passwords.c', 'peers.c', 'plugin.c', 'roles.c', 'routes.c', 'sign_in.c'),
    'deps': [dep_json_routes, dep_map, dependency('libxcrypt'), declare_dependency(link_with: [mu_credentials, mu_join])]}}

# The top-level meson.build builds these as build/muster-certificate.
certificate_sources = files('program/authority.c', 'program/check.c', 'program/cloudflare.c', 'program/dns.c', 'program/lego.c',
    'program/lego_log.c', 'program/lego_version.c', 'program/main.c')
plugin_list += {'extension_certificates': {'sources': files('book.c', 'codec.c', 'driver.c', 'plugin.c', 'routes.c', 'settings.c', 'views.c'),
    'deps': [dep_json_routes, dep_map, declare_dependency(include_directories: '.')]}}

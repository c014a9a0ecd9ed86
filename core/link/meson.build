runtime_sources += files(
    'fixed_masters.c',
    'link_client.c',
    'link_guard.c',
    'link_http.c',
    'link_server.c',
)

system_sources = files(
    'clock.c',
    'clock_watch.c',
    'crash.c',
    'curl_library.c',
    'curl_loop.c',
    'file.c',
    'huge_pages.c',
    'log_sinks.c',
    'metric_table.c',
    'programs.c',
    'tcp_peer.c',
    'turns.c',
)

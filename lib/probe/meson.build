probe_sources = files(
    'net_probe.c',
    'prober.c',
)

probe_sources = files(
    'listing.c',
    'net_probe.c',
    'netns.c',
    'prober.c',
)

# The fetcher is a program and no plugin. The top-level meson.build builds it as build/muster-fetcher.
muster_fetcher_sources = files('cache.c', 'cache_link.c', 'copy.c', 'download.c', 'fetch.c', 'main.c', 'names.c', 'unpack.c')

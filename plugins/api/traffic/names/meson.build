# The name server is a program and no plugin. The top-level meson.build builds it as build/muster-names.
names_pure_sources = files('answers.c', 'codec.c', 'lookup.c', 'records.c', 'upstreams.c', 'zone.c')
names_io_sources = files('control.c', 'forward.c', 'listeners.c', 'main.c', 'peer.c', 'server.c')

# This is a program and no plugin. The top-level meson.build builds it as build/muster-volume.
volume_sources = files('../parts.c', 'child.c', 'main.c', 'processes.c')

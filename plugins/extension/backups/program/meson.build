# This is a program and no plugin. The top-level meson.build builds it as build/muster-volume.
volume_sources = files('changes.c', 'child.c', 'copy.c', 'dump.c', 'freeze.c', 'locks.c', 'main.c', 'patch.c', 'paths.c', 'processes.c', 'scratch.c')
volume_sources += files('../machine/pruning.c', '../targets/address.c', 'repository.c', 'reserve.c', 'restic.c', 'sharing.c')

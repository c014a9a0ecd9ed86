# The kit contains this library, so it may call only the kit's parts of lib/base and MU_API functions.
plug_mounts = static_library('plug_mounts', 'mounts.c', 'parameters.c', 'writes.c', '../compose/derive.c', '../compose/volumes.c', kwargs: lib_kwargs, link_with: [plug_map, mu_plain])
dep_mounts = declare_dependency(link_with: plug_mounts)

# The daemon does not link the merge of writable bind mounts. The CLI and the extension `folders` do.
plug_merge = static_library('plug_merge', 'manifest.c', 'merge.c', 'moves.c', kwargs: lib_kwargs)

kit_libc_sources = files('close.c', 'files.c', 'tree.c')
kit_sources = kit_libc_sources + files(
    'codec_channel.c',
    'codec_routes.c',
    'earlier_runs.c',
    'hops.c',
    'http_wire.c',
    'jobs.c',
    'leadership.c',
    'master_calls.c',
    'pieces.c',
    'program_call.c',
    'program_run.c',
    'records.c',
    'relay.c',
    'replaced_code.c',
    'route_table.c',
    'shapes.c',
    'to_leader.c',
)
# A user of the archive links only the files that it calls, and only their libraries.
plug_kit = static_library('plug_kit', kit_sources, kwargs: lib_kwargs, dependencies: [dep_jansson, dep_llhttp, dep_uv])
dep_kit = declare_dependency(link_with: [plug_kit, mu_plain], dependencies: dep_jansson)
# For code that includes http_wire.h.
dep_http_wire = declare_dependency(link_with: plug_kit, dependencies: dep_llhttp)

# libmuster.so does not export the map, so a plugin on the stable ABI links a private copy.
plug_map = static_library('plug_map', container_sources, kwargs: lib_kwargs)
dep_map = declare_dependency(link_with: [plug_map, mu_plain])

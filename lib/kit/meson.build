kit_libc_sources = files('files.c', 'tree.c')
kit_sources = kit_libc_sources + files('hops.c', 'jobs.c', 'leadership.c', 'pieces.c', 'relay.c', 'to_leader.c')
plug_kit = static_library('plug_kit', kit_sources, kwargs: lib_kwargs)
dep_kit = declare_dependency(link_with: [plug_kit, mu_plain])

# The client's side of HTTP on a connection of one's own. The core and the command line link it too.
plug_http_wire = static_library('plug_http_wire', 'http_wire.c', kwargs: lib_kwargs, dependencies: dep_llhttp)
dep_http_wire = declare_dependency(link_with: plug_http_wire, dependencies: dep_llhttp)

# Routes that answer in JSON, and requests to agents.
plug_json_routes = static_library('plug_json_routes', 'codec_channel.c', 'codec_routes.c', kwargs: lib_kwargs, dependencies: [dep_jansson, dep_llhttp])

# Runs programs on the event loop.
plug_program_run = static_library('plug_program_run', 'program_run.c', kwargs: lib_kwargs, dependencies: dep_uv)

# libmuster.so does not export the map, so a plugin on the stable ABI links a private copy.
plug_map = static_library('plug_map', container_sources, kwargs: lib_kwargs)
dep_map = declare_dependency(link_with: [plug_map, mu_plain])

# libmuster.so does not export the map and the heap, so this library has private copies.
plug_services = static_library('plug_services', 'codec.c', 'copy.c', 'reach.c', 'table.c', 'codec_maintenance.c', container_sources,
    kwargs: lib_kwargs, dependencies: dep_jansson)
dep_services = declare_dependency(link_with: [plug_services, mu_plain], dependencies: dep_jansson)

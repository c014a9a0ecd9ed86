# shelf.c loads OpenSSL when it is first needed.
plugin_list += {'extension_images': {'always': true,
    'sources': files('calls.c', 'claims.c', 'codec.c', 'copies.c', 'download.c', 'keeper.c', 'keeping.c', 'logins.c', 'needs.c', 'origins.c',
        'platforms.c', 'plugin.c', 'readers.c', 'records.c', 'registry.c', 'room.c', 'routes.c', 'shelf.c', 'surplus.c', 'trees.c', 'unpack.c'),
    'deps': [dep_map, dep_images, declare_dependency(link_with: plug_volume_files), dep_uv, dep_ssl.partial_dependency(compile_args: true, includes: true)]}}

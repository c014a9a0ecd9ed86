# Plugins on the stable ABI link a copy of these files, so that libmuster.so need not export them. Such a file may call only the others
# and MU_API functions. It must not define an MU_API function, or a type that the copies would have to share.
plain_sources = files('alloc.c', 'base64.c', 'check.c', 'parse.c', 'utf8.c')
# lib/kit and lib/services have a copy of these. They are never compiled in groups, so that a program which links both libraries finds each function once.
container_sources = files('hash.c', 'heap.c', 'map.c', 'sm.c', 'vec.c')
base_sources = files(
    'arena.c',
    'buf.c',
    'decimal.c',
    'error.c',
    'flag_values.c',
    'http_text.c',
    'json_writer.c',
    'log_fields.c',
    'nearest.c',
    'omap.c',
    'prng.c',
    'registry_ops.c',
    'text.c',
    'time.c',
    'units.c',
)

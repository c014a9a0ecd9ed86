runtime_sources += files('loader.c')
# An object of its own, also in a build with batches, so that the linker leaves it out if the daemon has another table.
empty_plugin_table = files('static_plugins.c')

autoscale_machine = declare_dependency(sources: files('machine.c'), include_directories: '.')
autoscale_field = declare_dependency(sources: files('codec_field.c'), include_directories: '.')
autoscale_sources = files('codec_field.c', 'driver.c', 'machine.c', 'plugin.c', 'readings.c', 'sentences.c')
plugin_list += {'extension_autoscale': {'sources': autoscale_sources, 'deps': [dep_kit, dep_map, dep_mounts]}}
install_subdir(meson.current_source_dir(), install_dir: examplesdir, exclude_files: ['meson.build', 'README.md'])

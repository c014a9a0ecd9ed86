build_id = custom_target('build_id', output: 'build_id.h', depfile: 'build_id.d',
    command: [find_program('build-id.sh'), meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'],
    install: true, install_dir: get_option('includedir') / 'muster' / 'locked')
dep_build_id = declare_dependency(sources: build_id)
dep_locked = declare_dependency(link_with: mu_base, dependencies: [dep_build_id, dep_m])

# For locked plugins outside this repository: the folders of lib/ that they may use, as headers and as one archive.
locked_objects = kit_objects
foreach part : [mu_base, mu_codec, mu_backup, mu_store, plug_common, plug_describe, plug_images, plug_merge, plug_older_words, plug_protection, plug_settings, plug_tunnel, plug_volume_files]
    locked_objects += part.extract_all_objects(recursive: false)
endforeach
static_library('muster-locked', objects: locked_objects, install: true, install_dir: get_option('libdir') / 'muster')
locked_includedir = get_option('prefix') / get_option('includedir') / 'muster/locked/lib'
meson.add_install_script(copy_headers, meson.project_source_root() / 'lib', locked_includedir, 'base domain codec backup store kit apps containers interfaces peers rights services/traffic views'.split())
import('pkgconfig').generate(name: 'muster-locked', description: 'locked plugin interface of the Muster cluster manager',
    subdirs: ['.', 'muster/locked/lib'], extra_cflags: '-D_GNU_SOURCE', requires: 'jansson', variables: pkgconfig_variables,
    libraries: ['-L' + archive_libdir, '-lmuster-locked', kit_libraries])
# Mesos' messages have a file of their own, because they need protobuf-c. Some of their headers are generated.
if (has_v1 or has_v0) and not get_option('static_plugins')
    foreach root : [meson.project_source_root(), meson.project_build_root()]
        meson.add_install_script(copy_headers, root / 'lib', locked_includedir, 'mesos')
    endforeach
    import('pkgconfig').generate(name: 'muster-mesos', description: 'messages of Mesos, for locked plugins of Muster',
        requires: ['muster-locked', 'libprotobuf-c'], libraries: ['-L' + archive_libdir, '-lmuster-mesos', '-Wl,-rpath,' + archive_libdir])
endif

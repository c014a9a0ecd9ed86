build_id = custom_target('build_id', output: 'build_id.h', depfile: 'build_id.d',
    command: [find_program('build-id.sh'), meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'],
    install: true, install_dir: get_option('includedir') / 'muster' / 'locked')
dep_build_id = declare_dependency(sources: build_id)
dep_locked = declare_dependency(link_with: mu_base, dependencies: [dep_build_id, dep_m])

# For locked plugins outside this repository: the folders of lib/ that they may use, as headers and as one archive.
locked_objects = []
foreach part : [mu_plain, mu_base, mu_codec, mu_backup, mu_store, plug_common, plug_kit]
    locked_objects += part.extract_all_objects(recursive: false)
endforeach
static_library('muster-locked', objects: locked_objects, install: true, install_dir: get_option('libdir') / 'muster')
# The headers that are left out belong to libraries that are not in the archive.
copy_headers = ['sh', '-ec', 'cd "$0"; for h in $(find $2 -name "*.h" ! -path "containers/images/*" ! -name http_wire.h); '
    + 'do install -D -m 644 "$h" "$DESTDIR$1/$h"; done']
locked_includedir = get_option('prefix') / get_option('includedir') / 'muster/locked/lib'
locked_libdir = '${prefix}' / get_option('libdir') / 'muster'
meson.add_install_script(copy_headers, meson.project_source_root() / 'lib', locked_includedir, 'base domain codec backup store kit apps containers peers rights services/traffic views')
import('pkgconfig').generate(name: 'muster-locked', description: 'locked plugin interface of the Muster cluster manager',
    subdirs: ['.', 'muster/locked/lib'], extra_cflags: '-D_GNU_SOURCE', requires: 'jansson', variables: pkgconfig_variables,
    libraries: ['-L' + locked_libdir, '-lmuster-locked', '-lm', '-Wl,--exclude-libs,ALL', '-Wl,-z,defs'])
# Mesos' messages have a file of their own, because they need protobuf-c. Some of their headers are generated.
if (has_v1 or has_v0) and not get_option('static_plugins')
    foreach root : [meson.project_source_root(), meson.project_build_root()]
        meson.add_install_script(copy_headers, root / 'lib', locked_includedir, 'mesos')
    endforeach
    import('pkgconfig').generate(name: 'muster-mesos', description: 'messages of Mesos, for locked plugins of Muster',
        requires: ['muster-locked', 'libprotobuf-c'], libraries: ['-L' + locked_libdir, '-lmuster-mesos', '-Wl,-rpath,' + locked_libdir])
endif

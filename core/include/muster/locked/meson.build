build_id = custom_target('build_id', output: 'build_id.h', depfile: 'build_id.d',
    command: [find_program('build-id.sh'), meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'],
    install: true, install_dir: get_option('includedir') / 'muster' / 'locked')
dep_build_id = declare_dependency(sources: build_id)
dep_locked = declare_dependency(link_with: mu_base, dependencies: [dep_build_id, dep_m])

# For locked plugins outside this repository: the folders of lib/ that they may use, as headers and as one archive.
locked_objects = []
foreach part : [mu_base, mu_codec, mu_backup, mu_store, plug_common]
    locked_objects += part.extract_all_objects(recursive: false)
endforeach
static_library('muster-locked', objects: locked_objects, install: true, install_dir: get_option('libdir') / 'muster')
meson.add_install_script('sh', '-ec', 'cd "$0"; for h in $(find base domain codec backup store common -name "*.h" ! -path "common/images/*"); '
    + 'do install -D -m 644 "$h" "$DESTDIR$1/$h"; done',
    meson.project_source_root() / 'lib', get_option('prefix') / get_option('includedir') / 'muster/locked/lib')
import('pkgconfig').generate(name: 'muster-locked', description: 'locked plugin interface of the Muster cluster manager',
    subdirs: ['.', 'muster/locked/lib'], extra_cflags: '-D_GNU_SOURCE', requires: 'jansson', variables: pkgconfig_variables,
    libraries: ['-L${prefix}' / get_option('libdir') / 'muster', '-lmuster-locked', '-lm', '-Wl,--exclude-libs,ALL', '-Wl,-z,defs'])

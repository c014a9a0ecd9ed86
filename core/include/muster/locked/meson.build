build_id = custom_target('build_id', output: 'build_id.h', depfile: 'build_id.d',
    command: [find_program('build-id.sh'), meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'],
    install: true, install_dir: get_option('includedir') / 'muster' / 'locked')
dep_build_id = declare_dependency(sources: build_id)
dep_locked = declare_dependency(link_with: mu_base, dependencies: [dep_build_id, dep_m])

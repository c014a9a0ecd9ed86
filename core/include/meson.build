install_subdir('muster', install_dir: get_option('includedir'), exclude_files: ['locked/meson.build', 'locked/build-id.sh'])
import('pkgconfig').generate(libmuster, name: 'muster', description: 'plugin ABI of the Muster cluster manager',
    variables: {'plugindir': '${prefix}' / get_option('libdir') / 'muster' / 'plugins'})
subdir('muster/locked')

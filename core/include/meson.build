install_subdir('muster', install_dir: get_option('includedir'), exclude_files: ['locked/meson.build', 'locked/build-id.sh'])
examplesdir = get_option('datadir') / 'muster' / 'examples'
pkgconfig_variables = {'plugindir': '${prefix}' / get_option('libdir') / 'muster' / 'plugins', 'examplesdir': '${prefix}' / examplesdir}
# With the run path, a plugin also finds libmuster.so in an installation that the system's loader does not search.
import('pkgconfig').generate(libmuster, name: 'muster', description: 'plugin ABI of the Muster cluster manager',
    libraries: get_option('prefix') == '/usr' ? [] : '-Wl,-rpath,${libdir}', variables: pkgconfig_variables)
subdir('muster/locked')

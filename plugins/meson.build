# One shared module per plugin, named <kind>_<name>.so, all in one directory so that the executable in the build tree finds them.
# Each folder adds: plugin_list += {'kind_name': {'sources': files(...), 'deps': [...]}}
# A plugin links only libmuster and the libraries in its 'deps'. With 'locked': true, it links lib/base and lib/domain statically instead.
# With 'always': true, it is built unless -Dplugins says minimal, because every master or agent is expected to have its feature.
# A plugin with the file openapi.json gets the header <kind>_<name>_openapi.h, for plug_openapi_add().
plugin_list = {}
subdir('election')
subdir('registry')
subdir('containerizer')
subdir('api')
subdir('framework')
subdir('extension')
foreach name : chosen_plugins
    # The last two are missing from the list if their libraries are.
    if name not in plugin_list and name not in ['all', 'minimal', 'api_ui', 'extension_masters']
        error('-Dplugins: there is no plugin "@0@". Give all, minimal, or KIND_NAME for a folder plugins/KIND/NAME.'.format(name))
    endif
endforeach

# -Dstatic_plugins=true links the plugins into the executable instead. Each gets an entry in the table of core/loader/static_plugins.h.
# plugin_parts has a static library for each plugin, for tests that call the plugin's functions.
# The library reuses the object files of the shared module, so that the sources are compiled only once.
plugin_targets = {}
plugin_parts = {}
static_plugin_libs = []
static_declarations = ''
static_entries = ''
embed_openapi = find_program('../scripts/embed-openapi')
install_data('../scripts/embed-openapi', install_dir: examplesdir)
foreach name, p : plugin_list
    plugin_args = ['-DMU_PLUGIN_VERSION="@0@"'.format(meson.project_version())]
    is_locked = p.get('locked', false)
    plugin_deps = [p['deps'], is_locked ? dep_locked : []]
    kind = name.split('_')[0]
    openapi = ('/' + name).replace('/' + kind + '_', kind + '/') / 'openapi.json'
    if import('fs').exists(openapi)
        plugin_deps += declare_dependency(sources: custom_target(output: name + '_openapi.h', input: openapi, command: [embed_openapi, '@INPUT@'], capture: true))
    endif
    # The source of a skeleton is installed as an example. The compiled skeleton stays in the build tree, unless -Dplugins names it.
    is_skeleton = name.endswith('_skeleton')
    if is_skeleton
        install_data(p['sources'], rename: name + '.c', install_dir: examplesdir)
    endif
    is_installed = name in chosen_plugins or ('all' in chosen_plugins and not is_skeleton) or (p.get('always', false) and not is_minimal)
    # The daemon of the build tree would load the skeleton of extensions by itself.
    is_wanted = is_installed or ('all' in chosen_plugins and name != 'extension_skeleton')
    if get_option('static_plugins') or not is_wanted
        plugin_parts += {name: static_library('parts_' + name, p['sources'], include_directories: inc_plugins,
            dependencies: plugin_deps, c_args: plugin_args, build_by_default: false)}
    endif
    if not is_wanted
        continue
    endif
    if is_batched and name != 'api_ui' # one source of the page is generated
        p += {'sources': run_command(batch, name, p['sources'], check: true).stdout().strip().split('\n')}
    endif
    if get_option('static_plugins')
        static_plugin_libs += static_library('static_' + name, p['sources'],
            include_directories: inc_plugins, dependencies: plugin_deps, gnu_symbol_visibility: 'hidden', pic: true,
            c_args: plugin_args + '-DMU_STATIC_PLUGINS')
        static_declarations += 'extern const struct mu_plugin @0@_LTX_mu_plugin;\n'.format(name)
        static_entries += '    {"@0@.so", NULL},\n    {"@0@_LTX_mu_plugin", (void *)(uintptr_t)&@0@_LTX_mu_plugin},\n'.format(name)
    else
        plugin_targets += {name: shared_module(name, p['sources'],
            name_prefix: '', include_directories: inc_plugins, link_with: is_locked ? [] : [libmuster, mu_plain], link_args: plugin_link_args,
            dependencies: plugin_deps, gnu_symbol_visibility: 'hidden', c_args: plugin_args,
            install: is_installed, install_dir: plugindir, install_rpath: is_locked ? '$ORIGIN/..' : '$ORIGIN/../..')}
        plugin_parts += {name: static_library('parts_' + name, objects: plugin_targets[name].extract_all_objects(recursive: false),
            dependencies: plugin_deps, build_by_default: false)}
    endif
endforeach

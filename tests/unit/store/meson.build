# The store of plugins, and the history as its user. tests/integration/plugin_store.py has real masters.
# It loads the skeleton from this folder, because a daemon loads each extension that is beside its plugins.
extension_skeleton = shared_module('extension_skeleton', plugin_list['extension_skeleton']['sources'], name_prefix: '',
    include_directories: inc_public, link_with: libmuster, gnu_symbol_visibility: 'hidden')
if dep_cmocka.found()
    test('store', executable('test_store', 'test_store.c', link_with: [plugin_parts['extension_store'], plugin_parts['api_muster']],
        include_directories: include_directories('../../../plugins/extension/store'), dependencies: [test_dep, plugin_list['api_muster']['deps']]),
        suite: 'unit', timeout: 60)
endif

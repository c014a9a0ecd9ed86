plugin_list += {'extension_join_server': {'sources': files('plugin.c'), 'always': true, 'deps': [declare_dependency(link_with: mu_join), dep_kit]}}

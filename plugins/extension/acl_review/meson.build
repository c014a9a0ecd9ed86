plugin_list += {'extension_acl_review': {'sources': files('plugin.c'), 'always': true, 'deps': [declare_dependency(link_with: mu_credentials), dep_jansson]}}

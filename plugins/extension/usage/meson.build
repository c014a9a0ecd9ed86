plugin_list += {'extension_usage': {'sources': files('plugin.c', 'usage_sampler.c'), 'always': true, 'locked': true,
    'deps': [declare_dependency(link_with: mu_system)]}}

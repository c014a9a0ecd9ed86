membership_source = files('codec.c', 'membership.c') # the simulation links these files alone
if has_zookeeper
    plugin_list += {'extension_masters': {'sources': [membership_source, files('driver.c', 'plugin.c', 'ports.c', 'routes.c', 'survey.c')],
        'always': true, 'deps': [declare_dependency(link_with: mu_join), dep_common, dep_jansson, dep_zk_session]}}
endif

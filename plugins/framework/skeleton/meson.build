# The template for new frameworks.
plugin_list += {'framework_skeleton': {'sources': files('plugin.c'), 'deps': [], 'locked': true}}

# The template for new plugins. It is always built, so that it keeps compiling, but it is not installed.
plugin_list += {'api_skeleton': {'sources': files('plugin.c'), 'deps': [], 'install': false}}

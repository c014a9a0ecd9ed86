judge_rule = declare_dependency(sources: files('rule.c'), include_directories: '.', dependencies: dep_m)
plugin_list += {'extension_judge': {'sources': files('plugin.c', 'rule.c'), 'deps': [dep_common, dep_map, dep_m]}}

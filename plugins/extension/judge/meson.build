judge_rule = declare_dependency(sources: files('rule.c'), include_directories: '.', dependencies: dep_m)
judge_guard_sources = files('guard.c', 'outage.c', 'project.c', 'recent.c')
plugin_list += {'extension_judge': {'sources': files('plugin.c', 'rule.c') + judge_guard_sources, 'deps': [dep_common, dep_map, dep_m]}}

mu_launch = static_library('mu_launch', 'constraints.c', 'env.c', 'group_quota.c', 'matcher.c', 'network.c', 'ports.c', 'quota.c', 'task_info.c', kwargs: lib_kwargs, link_with: mu_base)

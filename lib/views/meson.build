common_sources += files('allocations.c', 'container_limits.c', 'metric_help.c', 'metric_name.c', 'prometheus.c', 'resource_details.c')

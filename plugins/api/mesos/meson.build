mesos_sources = files('agent.c', 'answers.c', 'containers.c', 'executors.c', 'files.c', 'frameworks.c', 'leader.c', 'long_answer.c', 'master.c', 'objects.c', 'operator/calls.c', 'operator/codec_body.c', 'operator/forms.c', 'operator/logging.c', 'operator/registry.c', 'operator/settings.c',
    'operator/stats.c', 'plugin.c', 'health_and_metrics.c', 'query.c', 'resources.c', 'roles.c', 'routes.c', 'slaves.c', 'summary.c', 'task.c', 'tasks.c')
plugin_list += {'api_mesos': {'sources': mesos_sources, 'deps': [dep_common, dep_jansson, declare_dependency(include_directories: '.')]}}

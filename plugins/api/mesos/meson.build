mesos_sources = files('agent.c', 'answers.c', 'containers.c', 'files.c', 'frameworks.c', 'leader.c', 'master.c', 'objects.c', 'operator/calls.c', 'operator/codec_body.c', 'operator/forms.c', 'operator/settings.c',
    'plugin.c', 'health_and_metrics.c', 'query.c', 'resources.c', 'roles.c', 'routes.c', 'slaves.c', 'summary.c', 'task.c', 'tasks.c')
plugin_list += {'api_mesos': {'sources': mesos_sources, 'deps': [dep_common, dep_jansson, declare_dependency(include_directories: '.')]}}

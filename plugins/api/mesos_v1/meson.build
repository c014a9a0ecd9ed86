inc_mesos_v1 = include_directories('.')
mesos_v1_sources = files(
    'executors/executor_api.c',
    'frameworks/event_stream.c',
    'frameworks/framework_server.c',
    'operator/agent/agent_api.c',
    'operator/agent/chunks.c',
    'operator/agent/container_id.c',
    'operator/agent/containers.c',
    'operator/agent/nested.c',
    'operator/agent/process_input.c',
    'operator/agent/process_output.c',
    'operator/agent/reads.c',
    'operator/common_calls.c',
    'operator/master/master_api.c',
    'operator/master/reads.c',
    'operator/master/subscribers.c',
    'operator/master/task_answers.c',
    'operator/operator_api.c',
    'operator/operator_call.c',
    'plugin.c',
)
plugin_list += {'api_mesos_v1': {'sources': mesos_v1_sources, 'locked': true,
    'deps': [declare_dependency(include_directories: inc_mesos_v1, link_with: [mu_mesos, mu_codec]), dep_mesos, dep_common]}}

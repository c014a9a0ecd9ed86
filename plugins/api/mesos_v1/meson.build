inc_mesos_v1 = include_directories('.')
mesos_v1_common_sources = files(
    'operator/common_calls.c',
    'operator/file_calls.c',
    'operator/operator_api.c',
    'operator/operator_call.c',
)
mesos_v1_master_sources = files(
    'frameworks/event_stream.c',
    'frameworks/framework_request.c',
    'frameworks/framework_server.c',
    'operator/master/changes.c',
    'operator/master/master_api.c',
    'operator/master/reads.c',
    'operator/master/settings.c',
    'operator/master/subscribers.c',
    'operator/master/task_answers.c',
    'operator/master/writes.c',
)
mesos_v1_agent_sources = files(
    'executors/executor_api.c',
    'operator/agent/agent_api.c',
    'operator/agent/chunks.c',
    'operator/agent/container_id.c',
    'operator/agent/container_list.c',
    'operator/agent/containers.c',
    'operator/agent/nested.c',
    'operator/agent/process_input.c',
    'operator/agent/process_output.c',
    'operator/agent/reads.c',
)

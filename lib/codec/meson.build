codec_sources = files(
    'check_json.c',
    'json_tree.c',
    'json_util.c',
    'kept_json.c',
    'message_json.c',
    'recordio.c',
    'resources_json.c',
    'task_json.c',
    'volume_json.c',
)

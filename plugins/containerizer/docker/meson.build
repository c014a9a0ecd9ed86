# The pure sources have their own list, so that tests can link them without the rest.
dkr_pure_sources = files(
    'container/effects.c',
    'container/machine.c',
    'container/states.c',
    'exec/machine.c',
    'exec/reason.c',
    'images/pull_stream.c',
    'images/pulled.c',
    'output/demux.c',
    'settings/fields.c',
    'settings/params.c',
    'settings/params_mount.c',
    'settings/params_special.c',
    'settings/spec.c',
    'settings/values.c',
)
dkr_codec_sources = files(
    'engine/codec_answers.c',
    'engine/codec_private.c',
    'engine/codec_requests.c',
    'engine/codec_user.c',
    'exec/codec_exec.c',
    'images/codec_images.c',
)
dkr_log_files = files('output/log_files.c')
dkr_driver_sources = dkr_log_files + files(
    'container/codec_submounts.c',
    'container/container.c',
    'container/driver.c',
    'container/engine_calls.c',
    'container/groups.c',
    'container/orphans.c',
    'container/owner.c',
    'container/private.c',
    'container/usage.c',
    'containerizer.c',
    'engine/engine.c',
    'exec/attach.c',
    'exec/driver.c',
    'exec/terminal.c',
    'exec/tree.c',
    'images/ahead.c',
    'images/image_gc.c',
    'images/pulls.c',
    'output/logs.c',
    'plugin.c',
    'signals/pid_signal.c',
    'signals/stop.c',
)
plugin_list += {'containerizer_docker': {
    'sources': dkr_pure_sources + dkr_codec_sources + dkr_driver_sources,
    'deps': [dep_images, dep_http_wire, dep_common, dep_jansson, dep_uv, declare_dependency(include_directories: '.')],
}}

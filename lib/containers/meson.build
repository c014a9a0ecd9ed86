containers_libc_sources = files('output_limit.c', 'output_times.c', 'private_dirs.c', 'refill.c', 'stop_plan.c')
plug_libc_sources = kit_libc_sources + containers_libc_sources # muster-container compiles these files without the library
common_sources += containers_libc_sources + files('cgroup_usage.c', 'handover.c', 'oom.c', 'sandbox_file.c', 'sandboxes.c', 'users.c')
common_sources += files('docker/description.c', 'docker/engine_only.c', 'docker/fields.c', 'docker/params.c', 'docker/params_mount.c', 'docker/params_special.c', 'docker/values.c')

# Code about images, networks and limits that the containerizers `docker` and `mesos` use. It needs jansson.
plug_images = static_library('plug_images', 'codec_dns.c', 'codec_rlimits.c', 'docker/describe.c', 'docker/hidden_data.c', 'docker/host_names.c', 'docker/variables.c',
    'images/codec_credentials.c', 'images/codec_gc_config.c', 'images/codec_oci.c', 'images/credentials.c', 'images/disk.c', 'images/questions.c', 'images/repository.c',
    'task_dns.c',
    kwargs: lib_kwargs, dependencies: dep_jansson)

# The files of a volume. The command line links it too.
plug_volume_files = static_library('plug_volume_files', 'volume_files.c', kwargs: lib_kwargs, link_with: plug_kit)

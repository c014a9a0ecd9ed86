containers_libc_sources = files('output_limit.c', 'output_times.c', 'private_dirs.c', 'refill.c', 'stop_plan.c')
plug_libc_sources = kit_libc_sources + containers_libc_sources # muster-container compiles these files without the library
# The package muster-containers installs these too.
containerizer_sources = containers_libc_sources + files('cgroup_usage.c', 'handover.c', 'oom.c', 'sandbox_file.c', 'subpaths.c', 'task_dns.c', 'users.c',
    'docker/description.c', 'docker/fields.c', 'docker/host_names.c', 'docker/values.c')
common_sources += containerizer_sources + files('sandboxes.c', 'docker/needs.c', 'docker/params.c', 'docker/params_mount.c', 'docker/params_special.c')

# Code about images, networks and limits that the containerizers `docker` and `mesos` use. It needs jansson.
plug_images = static_library('plug_images', 'codec_dns.c', 'codec_rlimits.c', 'docker/hidden_data.c', 'docker/host_settings.c',
    'images/codec_credentials.c', 'images/codec_gc_config.c', 'images/codec_oci.c', 'images/credentials.c', 'images/disk.c', 'images/repository.c',
    kwargs: lib_kwargs, dependencies: dep_jansson)

# The files of a volume. The command line links it too.
plug_volume_files = static_library('plug_volume_files', 'volume_files.c', kwargs: lib_kwargs, link_with: plug_kit)

# The functions of <muster/container.h>, which libmuster.so exports.
plug_describe = static_library('plug_describe', 'docker/conduct.c', 'docker/describe.c', kwargs: lib_kwargs)

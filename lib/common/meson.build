# Code that several plugins share. This folder is not a plugin.
plug_libc_sources = files('files.c', 'output_limit.c', 'stop_plan.c', 'os/tree.c') # muster-container compiles these files without the library
plug_common = static_library('plug_common', 'allocations.c', 'backups/gaps.c', 'container_limits.c', 'cgroup_usage.c', 'handover.c', 'hops.c', 'jobs.c', 'leadership.c', 'metric_help.c', 'metric_name.c', 'os/sandboxes.c', 'pieces.c', 'prometheus.c', 'relay.c', 'resource_details.c', 'retention.c', 'rights/harmless.c', 'rights/job_rights.c', 'rights/user_rights.c', 'rights/questions.c', 'rights/walls.c', 'sandbox_file.c', 'task_place.c', 'to_leader.c', 'traffic/evidence.c', 'traffic/labels.c', 'traffic/protocol.c', 'users.c', 'viewer.c', plug_libc_sources,
    include_directories: inc_plugins, gnu_symbol_visibility: 'hidden', pic: true)
# The schedulers, lib/mesos and the command line link this library too. The daemon does not.
plug_older_words = static_library('plug_older_words', 'older/words.c', kwargs: lib_kwargs)
dep_common = declare_dependency(link_with: [plug_common, plug_older_words, mu_plain])

# Code about images, networks and limits that the containerizers `docker` and `mesos` use. It needs jansson.
plug_images = static_library('plug_images', 'codec_dns.c', 'codec_rlimits.c', 'images/codec_credentials.c', 'images/codec_gc_config.c', 'images/credentials.c', 'images/disk.c', 'os/task_dns.c',
    include_directories: inc_plugins, dependencies: dep_jansson, gnu_symbol_visibility: 'hidden', pic: true)
dep_images = declare_dependency(link_with: plug_images, dependencies: [dep_common, dep_jansson])

# The client's side of HTTP on a connection of one's own. The core and the command line link it too.
plug_http_wire = static_library('plug_http_wire', 'http_wire.c', kwargs: lib_kwargs, dependencies: dep_llhttp)
dep_http_wire = declare_dependency(link_with: plug_http_wire, dependencies: dep_llhttp)

# Routes that answer in JSON, and requests to agents.
plug_json_routes = static_library('plug_json_routes', 'json/codec_channel.c', 'json/codec_routes.c', kwargs: lib_kwargs, dependencies: [dep_jansson, dep_llhttp])
dep_json_routes = declare_dependency(link_with: plug_json_routes, dependencies: [dep_common, dep_jansson, dep_http_wire])

# The files of a volume. The command line links it too.
plug_volume_files = static_library('plug_volume_files', 'os/volume_files.c', 'os/tree.c', kwargs: lib_kwargs)

# Runs programs on the event loop.
plug_program_run = static_library('plug_program_run', 'os/program_run.c', kwargs: lib_kwargs, dependencies: dep_uv)
dep_program_run = declare_dependency(link_with: plug_program_run, dependencies: [dep_common, dep_uv])

# libmuster.so does not export the map, so a plugin on the stable ABI links a private copy.
plug_map = static_library('plug_map', container_sources, kwargs: lib_kwargs)
dep_map = declare_dependency(link_with: [plug_map, mu_plain])

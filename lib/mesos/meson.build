# Only the plugins mesos_v1 and mesos_v0 and the tests need this library. A build without them needs no protobuf-c.
if not (has_v1 or has_v0 or has_tests or get_option('fuzz'))
    mu_mesos = []
    dep_mesos = []
    subdir_done()
endif
dep_protobuf_c = dependency('libprotobuf-c', version: '>= 1.4')
protoc_c = find_program('protoc-c')

mesos_sources = files(
    'agent.c',
    'constraints.c',
    'container_read.c',
    'executor/call.c',
    'executor/event.c',
    'executor/v0_read.c',
    'executor/v0_write.c',
    'fields.c',
    'framework.c',
    'http/request.c',
    'ids.c',
    'json_read.c',
    'json_write.c',
    'labels.c',
    'linux_info.c',
    'muster_members.c',
    'operator/call_check.c',
    'operator/rows_write.c',
    'operator/operation_write.c',
    'operator/order_read.c',
    'operator/settings_write.c',
    'operator/task_encoder.c',
    'resources/resource_check.c',
    'resources/resource_role.c',
    'resources.c',
    'scheduler/call.c',
    'scheduler/event.c',
    'scheduler/master_info.c',
    'scheduler_client_calls.c',
    'scheduler_client_events.c',
    'status.c',
    'task_read.c',
    'task_warnings.c',
    'task_write.c',
    'times.c',
    'values.c',
    'resources/volume_resize.c',
    'wire.c',
)
foreach list : is_batched ? ['mesos_sources'] : []
    set_variable(list, run_command(batch, list, get_variable(list), check: true).stdout().strip().split('\n'))
endforeach
# protoc-c generates a header and a source from each .proto file. Their users include "mesos/<name>.pb-c.h" and need dep_mesos.
mesos_imports = files('proto/allocator.proto', 'proto/cluster.proto', 'proto/containers.proto', 'proto/duration.proto',
    'proto/maintenance.proto', 'proto/offers.proto', 'proto/operator.proto', 'proto/quota.proto', 'proto/resources.proto',
    'proto/scheduler.proto', 'proto/tasks.proto', 'proto/values.proto')
mesos_generated = []
mesos_headers = []
foreach name : ['agent', 'allocator', 'cluster', 'containers', 'driver_call', 'duration', 'executor', 'internal', 'maintenance', 'master',
                'offers', 'operator', 'quota', 'resources', 'scheduler', 'tasks', 'values']
    made = custom_target(name + '_proto', input: 'proto' / name + '.proto', output: [name + '.pb-c.c', name + '.pb-c.h'],
        command: [protoc_c, '--proto_path=' + meson.current_source_dir() / 'proto', '--c_out=' + meson.current_build_dir(), '@PLAINNAME@'],
        depend_files: mesos_imports)
    mesos_generated += made
    mesos_headers += made[1]
endforeach
# protobuf-c adds a value to each enum, which every switch would have to name. The first option removes this value: gcc and clang
# make enums as large as an int anyway. The second option turns off warnings about fields that Mesos has deprecated,
# because we still have to read them.
mesos_types_args = ['-DPROTOBUF_C__FORCE_ENUM_TO_BE_INT_SIZE(name)=', '-DPROTOBUF_C__NO_DEPRECATED']
mu_mesos_types = static_library('mu_mesos_types', mesos_generated, pic: true,
    c_args: ['-w', mesos_types_args], dependencies: dep_protobuf_c)
dep_mesos = declare_dependency(sources: mesos_headers, compile_args: mesos_types_args, dependencies: dep_protobuf_c)
mesos_kwargs = {'objects': mu_mesos_types.extract_all_objects(recursive: false), 'include_directories': inc_plugins,
    'link_with': [mu_codec, mu_base, plug_older_words], 'dependencies': [dep_mesos, dep_jansson, dep_m]}
if get_option('static_plugins') or get_option('fuzz')
    mu_mesos = static_library('mu_mesos', mesos_sources, kwargs: mesos_kwargs, pic: true)
else
    # The plugins share one copy, because the descriptors of the messages take 150 kB of each process's own memory in each copy.
    # The library has no stable ABI, so it lies in the folder above the plugins, where other programs do not look.
    mu_mesos = shared_library('muster-mesos', mesos_sources, kwargs: mesos_kwargs, link_args: [plugin_link_args, '-Wl,-Bsymbolic-functions'],
        install: has_v1 or has_v0, install_dir: get_option('libdir') / 'muster')
endif

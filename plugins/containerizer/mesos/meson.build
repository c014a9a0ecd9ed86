# The supervisor, built as build/muster-container by the top-level meson.build. It depends only on libc. It is linked
# statically if possible, because each running container has one such process. A static process needs only about 100 kB of private memory.
muster_container_sources = files('helper/channel.c', 'helper/child.c', 'helper/clean.c', 'helper/devices.c', 'helper/engine_test.c', 'helper/enter.c', 'helper/exec.c', 'helper/fault.c', 'helper/groups.c', 'helper/inherited.c', 'helper/init.c', 'helper/inside.c', 'helper/main.c',
    'helper/mounts.c', 'helper/namespaces.c', 'helper/network.c', 'helper/new_network.c', 'helper/nursery.c',
    'helper/outputs.c', 'helper/overlay.c', 'helper/procs.c', 'helper/resolv_conf.c', 'helper/root.c', 'helper/seed.c', 'helper/siblings.c', 'helper/spec.c', 'helper/state_dir.c', 'helper/stopping.c', 'helper/supervise.c', 'helper/task.c', 'helper/terminal.c', 'helper/volumes.c', 'helper/wire.c')
foreach list : is_batched ? ['muster_container_sources'] : []
    set_variable(list, run_command(batch, list, get_variable(list), check: true).stdout().strip().split('\n'))
endforeach
muster_container_link_args = []
# The supervisor runs as root, so it gets random addresses if the compiler makes such code by default.
static_link = cc.get_define('__PIE__') != '' ? '-static-pie' : '-static'
if not sanitizing and cc.links('int main(void) { return 0; }', args: static_link, name: 'static linking')
    muster_container_link_args = [static_link]
endif

# The program muster-image, which the top-level meson.build builds too. With -I, our spawn.h would hide that of the C library.
native_source_dir = meson.current_source_dir()
image_decoder_sources = files('images/program/codec_refusal.c', 'images/program/tar_stream.c')
muster_image_sources = files('helper/inside.c', 'rootfs/merged.c')
foreach name : ['describe', 'extract', 'feed', 'http', 'jail', 'main', 'marks', 'sha256', 'source', 'tree', 'unpack']
    muster_image_sources += files('images/program' / name + '.c')
endforeach

# Code that both the plugin and muster-container need: frames, the state directory, /proc.
native_shared_sources = files('helper/fault.c', 'helper/inside.c', 'helper/new_network.c', 'helper/procs.c', 'helper/spec.c', 'helper/state_dir.c', 'helper/wire.c')
native_sources = native_shared_sources + files(
    'cgroups/cgroups.c',
    'cgroups/limits.c',
    'codec.c',
    'confine/capabilities.c',
    'confine/codec_confine.c',
    'confine/confine.c',
    'confine/filter.c',
    'container/container.c',
    'container/lookup.c',
    'container/driver.c',
    'container/exit_status.c',
    'container/machine.c',
    'container/network.c',
    'container/recovery.c',
    'container/start.c',
    'container/supervisor.c',
    'containerizer.c',
    'docker_type/apparmor.c',
    'docker_type/client.c',
    'docker_type/confinement.c',
    'docker_type/launch.c',
    'docker_type/name_files.c',
    'docker_type/preparation.c',
    'docker_type/settings.c',
    'exec/attach.c',
    'exec/exec.c',
    'exec/exec_end.c',
    'exec/pipes.c',
    'images/ahead.c',
    'images/codec_image.c',
    'images/collector.c',
    'images/facts.c',
    'images/head.c',
    'images/images.c',
    'images/layers.c',
    'images/layout.c',
    'images/name.c',
    'images/pull.c',
    'images/shelf.c',
    'images/skopeo.c',
    'images/stock.c',
    'images/store.c',
    'link.c',
    'network/codec_record.c',
    'network/config_dir.c',
    'network/directory.c',
    'network/networks.c',
    'network/resolvers.c',
    'nursery_client.c',
    'plugin.c',
    'rights.c',
    'rootfs/merged.c',
    'rootfs/passwd.c',
    'rootfs/rootfs.c',
    'spawn.c',
    'tool.c',
    'user.c',
)
native_dep = declare_dependency(include_directories: '.', compile_args: '-DNAT_LIBEXECDIR="@0@"'.format(libexecdir))
native_deps = [dep_images, dep_map, dep_threads, dep_common, dep_jansson, dep_uv, native_dep, declare_dependency(link_with: mu_credentials)]
if dep_seccomp.found()
    native_deps += [dep_seccomp, declare_dependency(compile_args: '-DNAT_HAS_SECCOMP')]
else
    warning('libseccomp 2.5 is missing, so native tasks cannot have a seccomp profile. Install libseccomp-dev')
endif
docker_profile_header = custom_target(input: 'docker_type/seccomp.json', output: 'docker_seccomp_profile.h', capture: true,
    command: [find_program('docker_type/embed-profile'), '@INPUT@'])
native_deps += declare_dependency(sources: docker_profile_header)
plugin_list += {'containerizer_mesos': {'sources': native_sources, 'deps': native_deps}}

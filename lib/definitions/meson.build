# Marathon's definitions of apps, pods and groups. The api plugins `marathon` and `muster` link this library.
definitions_sources = files(
    'app_id.c',
    'changes/codec_batch.c',
    'changes/codec_differences.c',
    'changes/codec_shown.c',
    'changes/hiding.c',
    'changes/lines.c',
    'codec_app.c',
    'codec_checks.c',
    'codec_constraints.c',
    'codec_container.c',
    'codec_definition.c',
    'codec_dependencies.c',
    'codec_env.c',
    'codec_fetch.c',
    'codec_group.c',
    'codec_kept.c',
    'codec_labels.c',
    'codec_linux.c',
    'codec_networks.c',
    'codec_pod.c',
    'codec_pod_container.c',
    'codec_pod_endpoints.c',
    'codec_pod_scheduling.c',
    'codec_pod_volumes.c',
    'codec_ports.c',
    'codec_request.c',
    'codec_resources.c',
    'codec_roles.c',
    'codec_strategies.c',
    'codec_warnings.c',
    'json/codec_unknown.c',
    'json/notes.c',
    'json/codec_value.c',
    'json/members.c',
    'json/problems.c',
    'json/words.c',
    'own/codec_every_host.c',
    'own/codec_expose.c',
    'own/codec_files.c',
    'own/codec_own.c',
    'own/codec_reach.c',
    'own/codec_release.c',
    'volumes/codec_disks.c',
    'volumes/codec_external.c',
)
foreach list : is_batched ? ['definitions_sources'] : []
    set_variable(list, run_command(batch, list, get_variable(list), check: true).stdout().strip().split('\n'))
endforeach
# The command line links only this part.
json_texts = static_library('json_texts', 'json/fault.c', 'json/number_texts.c', kwargs: lib_kwargs)
marathon_definitions = static_library('marathon_definitions', definitions_sources, kwargs: lib_kwargs, link_with: json_texts, dependencies: [dep_jansson, dep_m])
dep_marathon_definitions = declare_dependency(link_with: marathon_definitions, dependencies: [dep_jansson, dep_m])

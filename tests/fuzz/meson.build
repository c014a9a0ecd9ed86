# libFuzzer targets, with clang: CC=clang-22 meson setup build-fuzz -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false
# Each target is built from fuzz_<name>.c. `meson test -C build-fuzz --suite fuzz` runs each target for 10 s.
# A target starts with the inputs in corpus/<name>/, if that folder exists, and writes new inputs to the build directory.
if get_option('fuzz')
    fuzz_kwargs = {'include_directories': [test_inc, inc_plugins, include_directories('../../plugins/containerizer/docker', '../../plugins/api/marathon')], 'c_args': [busy_args, '-fsanitize=fuzzer'],
        'link_args': '-fsanitize=fuzzer',
        'dependencies': [dep_common, dep_uv, dep_http_wire, dep_jansson, dep_mesos]}
    fuzz_targets = { # target: the plugin whose code it calls
        'access': 'extension_acl_review',
        'compose': '',
        'cron': '',
        'docker': 'containerizer_docker',
        'http_client': '',
        'http_router': '',
        'http_server': '',
        'http_text': '',
        'image_stream': '',
        'jobs': 'api_jobs',
        'journal': '',
        'json': '',
        'marathon': 'api_marathon',
        'mesos': '',
        'names': '',
        'native': 'containerizer_mesos',
        'oci': 'extension_images',
        'paxos': 'registry_replicated_log',
        'recordio': '',
        'rlog': 'registry_replicated_log',
        'rlog_survey': 'registry_replicated_log',
        'text': '',
        'v0': 'api_mesos_v0',
        'yaml': '',
    }
    own_dependencies = {'names': dep_names, 'image_stream': dep_image_decoders}
    foreach name, plugin : fuzz_targets
        fuzz_dir = meson.current_build_dir() / 'found' / name
        run_command('mkdir', '-p', fuzz_dir, check: true)
        fuzz_dirs = [fuzz_dir]
        if fs.is_dir('corpus' / name)
            fuzz_dirs += meson.current_source_dir() / 'corpus' / name
        endif
        test('fuzz_' + name, executable('fuzz_' + name, 'fuzz_' + name + '.c', link_with: [plugin == '' ? [] : plugin_parts[plugin], name in ['compose', 'yaml'] ? mu_cli : [], name == 'cron' ? mu_cron : [], mu_mesos, mu_runtime, mu_codec, mu_base], kwargs: fuzz_kwargs + (name in own_dependencies ? {'dependencies': own_dependencies[name]} : {})),
            args: ['-max_total_time=10', '-error_exitcode=1', '-timeout=10', '-print_final_stats=1', '-artifact_prefix=' + fuzz_dir / 'crash-', fuzz_dirs],
            suite: 'fuzz', timeout: 120)
    endforeach
endif

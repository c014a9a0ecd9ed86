# The benchmarks are built with the tests, so that they keep compiling. scripts/bench runs them on a release build.
bench_journal = executable('bench_journal', 'bench_journal.c', include_directories: test_inc, c_args: busy_args,
    link_with: mu_runtime, dependencies: dep_uv)
bench_machines = executable('bench_machines', 'bench_machines.c', include_directories: test_inc, c_args: busy_args,
    link_with: [mu_codec, mu_master, mu_scheduler, mu_base], dependencies: [dep_jansson, dep_m])
bench_allocator = executable('bench_allocator', 'bench_allocator.c', include_directories: test_inc, c_args: busy_args,
    link_with: [mu_master, mu_base], dependencies: dep_m)
bench_launch = executable('bench_launch', 'bench_launch.c', 'lone_master.c', include_directories: test_inc, c_args: busy_args,
    link_with: mu_runtime, dependencies: dep_uv)
bench_checks = executable('bench_checks', 'bench_checks.c', 'lone_master.c', include_directories: test_inc, c_args: busy_args,
    link_with: mu_runtime, dependencies: dep_uv)
bench_agents = executable('agents', 'agents.c', include_directories: test_inc, c_args: busy_args,
    link_with: [mu_runtime, mu_codec, mu_base], dependencies: [dep_uv, dep_jansson, dep_m])
bench_feeds = executable('feeds', 'feeds.c', include_directories: test_inc, c_args: busy_args, link_with: mu_base, dependencies: dep_services)
bench_needs = [bench_agents, bench_feeds, muster, muster_container, bench_allocator, bench_checks, bench_journal, bench_launch, bench_machines]
bench_needs += executable('bench_history', 'bench_history.c', include_directories: test_inc,
    link_with: [plugin_parts['extension_history'], mu_base], dependencies: plugin_list['extension_history']['deps'])
bench_needs += get_variable('test_judge_rule', []) # it needs cmocka
# The programs of `scripts/bench log`, for Muster, etcd and ZooKeeper. ZooKeeper is measured through its own client library, if installed.
# That library has no pkg-config file. THREADED chooses the declarations of its multi-threaded form.
dep_zookeeper = declare_dependency(compile_args: '-DTHREADED', dependencies: lib_zookeeper)
bench_logs = {'bench_log': 'log_replica.c', 'bench_recovery': 'log_replica.c', 'bench_etcd': []}
if lib_zookeeper.found()
    bench_logs += {'bench_zookeeper': []}
endif
bench_kit = static_library('bench_kit', 'bare.c', 'rate.c', include_directories: test_inc, c_args: busy_args, dependencies: dep_uv)
foreach name, sources : bench_logs
    bench_needs += executable(name, name + '.c', sources, include_directories: test_inc, c_args: busy_args,
        link_with: [bench_kit, mu_runtime, mu_base], dependencies: [dep_uv, dep_dl, dep_m, dep_zookeeper, dep_threads])
endforeach
foreach name, target : plugin_targets
    bench_needs += target
endforeach
alias_target('bench', bench_needs)
# Run the scenarios of `scripts/bench scale` in small clusters. The test fails if a scenario does not end or has a wrong result. Speed does not matter.
test('scale', python, args: [files('bench.py'), '--short'], suite: ['integration', 'root', 'tools'], timeout: 600, depends: bench_needs,
    env: ['MUSTER_BENCH_BUILD=' + meson.project_build_root(), 'MUSTER_TEST_BINARY=' + meson.project_build_root() / 'muster', 'PYTHONDONTWRITEBYTECODE=1'])
test('bench_parts', python, args: files('test_bench.py'), suite: 'unit', env: ['PYTHONDONTWRITEBYTECODE=1'])

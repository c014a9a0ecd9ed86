# The parts of the runtime. HTTP and the journal are tested in tests/unit/http and tests/unit/journal.
if dep_cmocka.found()
    extension_of = {'attacher': 'volume_program', 'sandbox': 'fetcher', 'usage': 'usage'}
    foreach name : ['timers', 'inbox', 'log', 'host_services', 'flags', 'options', 'leader_watch', 'permit_server', 'link_client', 'link_http', 'link_queue', 'scheduler_link', 'sandbox', 'cleaner', 'mounts', 'attacher',
        'clock_watch', 'turns', 'huge_pages', 'detector', 'registry_store', 'backup', 'secrets', 'settings', 'workers', 'default_dir', 'exec_calls', 'runtimes', 'roster', 'channel_table', 'usage', 'task_defaults', 'framework_request', 'event_stream', 'volume_directories', 'keeper', 'nested', 'chunks']
        is_of_mesos = name in ['scheduler_link', 'framework_request', 'event_stream', 'nested', 'chunks']
        program = executable('test_' + name, 'test_' + name + '.c', dependencies: [is_of_mesos ? test_v1_dep : test_dep, dep_llhttp],
            link_with: name in extension_of ? plugin_parts['extension_' + extension_of[name]] : [], include_directories: '../../../plugins',
            c_args: name == 'sandbox' ? '-DFETCHER_PATH="@0@"'.format(muster_fetcher.full_path()) : [])
        has_threads = name in ['workers', 'inbox', 'link_client', 'log', 'host_services', 'timers']
        test(name, program, suite: has_threads ? ['unit', 'threads'] : 'unit', timeout: 60, depends: name == 'sandbox' ? muster_fetcher : [])
        if name == 'link_client'
            test(name + '_tls', program, env: ['MUSTER_TEST_TLS=1'], suite: 'unit', timeout: 60)
        endif
    endforeach

    # One broken plugin for each check of the loader. Each plugin has exactly one fault.
    gone = shared_library('muster_gone', 'plugins/gone.c', gnu_symbol_visibility: 'hidden',
        link_args: '-Wl,-soname,libmuster_gone.so.9')
    broken_plugins = []
    foreach name, args : {
            'good': [],
            'symbol': ['-DX_NO_SYMBOL'],
            'magic': ['-DX_MAGIC=0x50554c43u'],
            'major': ['-DX_MAJOR=MU_ABI_MAJOR+1'],
            'minor': ['-DX_MINOR=MU_ABI_MINOR+1'],
            'old': ['-DX_MINOR=12'],
            'size': ['-DX_SIZE=offsetof(struct mu_plugin,destroy)'],
            'locked': ['-DX_BUILD_ID="0123abcd"'],
            'nokind': ['-DX_KIND=99'],
            'kind': ['-DX_KIND=MU_KIND_REGISTRY'],
            'name': ['-DX_NAME="other"'],
            'summary': ['-DX_SUMMARY=NULL'],
            'life': ['-DX_START=NULL'],
            'ops': ['-DX_OPS=NULL'],
            'opssize': ['-DX_OPS_SIZE=sizeof(uint32_t)'],
            'method': ['-DX_ATTACH=NULL'],
            'flag': ['-DX_FLAG="Wait"'],
            'unresolved': ['-DX_UNRESOLVED'],
            'gone': ['-DX_GONE'],
        }
        broken_plugins += shared_module('api_' + name, 'plugins/broken.c', name_prefix: '',
            include_directories: inc_public, gnu_symbol_visibility: 'hidden',
            link_with: [libmuster] + (name == 'gone' ? [gone] : []),
            c_args: ['-Wno-unused', '-Wno-redundant-decls'] + args + (name == 'name' ? [] : ['-DX_NAME="@0@"'.format(name)]))
    endforeach
    test('loader', executable('test_loader', 'test_loader.c', dependencies: [test_dep, dep_ltdl],
            c_args: ['-DBROKEN_DIR="@0@"'.format(meson.current_build_dir()), '-DPLUGIN_DIR="@0@"'.format(meson.project_build_root() / 'plugins')]),
        suite: ['unit', 'threads'], timeout: 60, depends: [broken_plugins, plugin_targets.get('framework_skeleton', [])])

    # A whole master. All its plugins are real, except the election.
    reign_plugins = []
    foreach name : ['registry_in_memory', 'framework_apps', 'api_mesos', 'api_mesos_v1', 'api_marathon']
        if name in plugin_targets
            reign_plugins += plugin_targets[name]
        endif
    endforeach
    if reign_plugins.length() == 5
        test('reign', executable('test_reign', 'test_reign.c', 'reign_kit.c', dependencies: [test_dep, dep_ltdl],
                c_args: '-DPLUGIN_DIR="@0@"'.format(meson.project_build_root() / 'plugins')),
            suite: 'unit', timeout: 120, depends: reign_plugins)
        test('master_slices', executable('test_master_slices', 'test_master_slices.c', 'reign_kit.c', dependencies: [test_dep, dep_ltdl],
                c_args: '-DPLUGIN_DIR="@0@"'.format(meson.project_build_root() / 'plugins'),
                link_args: '-Wl,--wrap=master_step,--wrap=master_deadline_ms,--wrap=link_server_lag_ms,--wrap=registry_store_create'),
            suite: ['unit', 'valgrind'], timeout: 120, depends: reign_plugins)
        test('scheduler_slices', executable('test_scheduler_slices', 'test_scheduler_slices.c', dependencies: [test_dep, dep_jansson],
                link_with: plugin_parts['framework_apps'], link_args: '-Wl,--wrap=scheduler_step,--wrap=scheduler_deadline_ms'),
            suite: ['unit', 'valgrind'], timeout: 60)
        channels = executable('test_channels', 'test_channels.c', 'reign_kit.c', dependencies: [test_dep, dep_ltdl],
            c_args: '-DPLUGIN_DIR="@0@"'.format(meson.project_build_root() / 'plugins'))
        test('channels', channels, suite: 'unit', timeout: 120, depends: reign_plugins)
        test('channels_tls', channels, env: ['MUSTER_TEST_TLS=1'], suite: 'unit', timeout: 120, depends: reign_plugins)
        test('usage_reports', executable('test_usage_reports', 'test_usage_reports.c', 'reign_kit.c', dependencies: [test_dep, dep_ltdl],
                c_args: '-DPLUGIN_DIR="@0@"'.format(meson.project_build_root() / 'plugins')),
            suite: 'unit', timeout: 120, depends: reign_plugins)
    endif
endif

# Test the executable from outside. The test needs the template plugin api_skeleton, which a build with selected plugins may lack.
if 'api_skeleton' in plugin_targets and 'election_zk' in plugin_targets
    process_plugins = []
    foreach name, target : plugin_targets
        process_plugins += target
    endforeach
    test('process', import('python').find_installation('python3'), suite: ['runtime', 'threads'], timeout: 120,
        args: [files('process.py'), muster] + (sanitizing ? ['sanitized'] : []),
        depends: process_plugins)
    subdir('plugins')
    test('extensions', import('python').find_installation('python3'), suite: ['runtime', 'threads'], timeout: 120,
        args: ['-B', files('extensions.py'), muster, test_extensions_dir], depends: [process_plugins, test_extensions])
endif

# The start script of the Debian package.
test('service_start', import('python').find_installation('python3'), suite: 'unit', timeout: 60,
    args: [files('service_start.py'), files('../../../scripts/debian/start')])
test('first_contact', import('python').find_installation('python3'), suite: 'runtime', timeout: 120, args: [files('first_contact.py'), muster])

# The parts of the user's command line, without a master.
if dep_cmocka.found()
    foreach name : ['arguments', 'build_reuse', 'collection', 'commands', 'completion', 'definition', 'documents', 'endpoint', 'exec_frames', 'logins', 'master_urls', 'move', 'origin', 'output', 'progress', 'scan', 'upgrade']
        test('cli_' + name, executable('test_cli_' + name, 'test_' + name + '.c', link_with: mu_cli, dependencies: [test_dep, dep_jansson]),
            suite: 'unit', timeout: 60)
    endforeach
endif

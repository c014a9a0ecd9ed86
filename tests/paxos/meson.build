# The simulator of the replicated log's state machine (see world.h). The limits are set so low that the runs reach them.
if 'registry_replicated_log' in plugin_list
    paxos_sim = executable('paxos_sim', 'checks.c', 'disk.c', 'ensembles.c', 'faults.c', 'main.c', 'seats.c', 'sizes.c', 'world.c', rlog_pure, rlog_paxos, rlog_survey,
        '../../core/journal/journal_format.c', '../../lib/store/epoch_repair.c', '../../plugins/election/zk/epochs.c',
        include_directories: [test_inc, inc_plugins, include_directories('../../plugins/registry')], link_with: mu_base,
        c_args: [busy_args, '-DPAXOS_SIZES', '-DPAXOS_WINDOW=64u', '-DPAXOS_IN_FLIGHT=24u', '-DPAXOS_KEEP=32u', '-DPAXOS_CHUNK_BYTES=512u',
            '-DPAXOS_REWRITE_BYTES=8192u', '-DPAXOS_IN_FLIGHT_BYTES=1200u', '-DPAXOS_WINDOW_BYTES=1600u', '-DSNAPSHOT_RECORD_BYTES=256u'])
    test('paxos_sim', paxos_sim, args: ['--seeds', '21..300', '--once'], suite: 'sim', timeout: 900)
    test('paxos_sim_ensembles', paxos_sim, args: ['--ensembles', '--seeds', '11..100', '--once'], suite: 'sim', timeout: 900)
    test('paxos_sim_seats', paxos_sim, args: ['--seats', '--seeds', '1..30', '--once'], suite: 'sim', timeout: 900)
    # The first seeds run twice, to show that a seed always gives the same run.
    test('paxos_sim_twice', paxos_sim, args: ['--seeds', '1..20'], suite: 'sim', timeout: 900)
    test('paxos_sim_ensembles_twice', paxos_sim, args: ['--ensembles', '--seeds', '1..10'], suite: 'sim', timeout: 900)
    foreach mistake : ['own-epoch', 'no-check', 'no-patience']
        test('paxos_sim_' + mistake.underscorify(), paxos_sim, args: ['--ensembles=' + mistake, '--seeds', '1..100'], suite: 'sim', timeout: 900)
    endforeach
    test('paxos_sim_few', paxos_sim, args: ['--seeds', '1001..1010', '--once'], suite: 'sanitized', timeout: 300)
endif

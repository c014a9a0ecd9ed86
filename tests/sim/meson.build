sim_exe = executable('sim', 'agent.c', 'ahead.c', 'checks.c', 'decliner.c', 'disaster.c', 'disks.c', 'election.c', 'health.c', 'job_disaster.c', 'job_driver.c', 'job_rules.c', 'job_user.c', 'launches.c', 'links.c', 'master.c', 'moves.c', 'operator.c', 'permits.c', 'placement.c', 'pods.c', 'probes.c', 'programs.c', 'releases.c', 'residents.c', 'rivals.c', 'silence.c', 'sim.c', 'store.c', 'traffic.c', 'user.c', 'waiting.c', 'wire.c', '../lib/fake_jobs.c',
    include_directories: [inc_jobs, test_inc, inc_withdrawal], c_args: busy_args,
    link_with: [test_invariants, withdrawal_machine, mu_election, mu_codec, mu_master, mu_agent, mu_scheduler, mu_job_machine, mu_runtime, mu_base], dependencies: dep_jansson)
test('sim', sim_exe, args: ['--seeds', '21..200', '--once'], suite: 'sim', timeout: 900)
# Seeds from 1000000 on have several frameworks.
test('sim_frameworks', sim_exe, args: ['--seeds', '1000007..1000060', '--once'], suite: 'sim', timeout: 900)
# Seeds from 2000000 on also have an operator, who drains agents.
test('sim_operator', sim_exe, args: ['--seeds', '2000007..2000060', '--once'], suite: 'sim', timeout: 900)
# The first seeds of each of these kinds run twice, to show that a seed always gives the same run.
foreach name, seeds : {'sim': '1..20', 'sim_frameworks': '1000001..1000006', 'sim_operator': '2000001..2000006'}
    test(name + '_twice', sim_exe, args: ['--seeds', seeds], suite: 'sim', timeout: 900)
endforeach
# In these seeds the app scheduler gets fewer offers at a time than there are agents.
test('sim_paced', sim_exe, args: ['--seeds', '2750001..2750010', '--once'], suite: 'sim', timeout: 900)
# Seeds from 3000000 on end with the loss of the registries, or with an older copy of them. The second range has persistent volumes.
test('sim_disaster', sim_exe, args: ['--seeds', '3000001..3000010', '--once'], suite: 'sim', timeout: 900)
test('sim_disaster_volumes', sim_exe, args: ['--seeds', '3500001..3500020', '--once'], suite: 'sim', timeout: 900)
# In these seeds a pod has the persistent volumes.
test('sim_resident_pods', sim_exe, args: ['--seeds', '590001..590012', '--once'], suite: 'sim', timeout: 900)
# In these seeds an app runs on every host, and an operator rebalances the others.
test('sim_placement', sim_exe, args: ['--seeds', '2070001..2070016', '--once'], suite: 'sim', timeout: 900)
# In these seeds the apps have the member `release`. The second range has drains and persistent volumes.
test('sim_releases', sim_exe, args: ['--seeds', '40001..40016', '--once'], suite: 'sim', timeout: 900)
test('sim_releases_volumes', sim_exe, args: ['--seeds', '2540001..2540004', '--once'], suite: 'sim', timeout: 900)
# In these seeds the releases wait for jobs.
test('sim_releases_jobs', sim_exe, args: ['--seeds', '45001..45008', '--once'], suite: 'sim', timeout: 900)
# In these seeds the apps wait for each other, keep unhealthy instances, and are given up. The second range has jobs.
test('sim_starts', sim_exe, args: ['--seeds', '43001..43012', '--once'], suite: 'sim', timeout: 900)
test('sim_starts_jobs', sim_exe, args: ['--seeds', '49001..49004', '--once'], suite: 'sim', timeout: 900)
# In these seeds users change apps while a new leader still loads tasks. The other ranges have releases and jobs.
test('sim_slow_load', sim_exe, args: ['--seeds', '7001..7008', '--once'], suite: 'sim', timeout: 900)
test('sim_slow_load_releases', sim_exe, args: ['--seeds', '47001..47004', '--once'], suite: 'sim', timeout: 900)
test('sim_slow_load_jobs', sim_exe, args: ['--seeds', '4007001..4007020', '--once'], suite: 'sim', timeout: 900)
# These seeds run the real link, so agents knock. The second range has jobs.
test('sim_links', sim_exe, args: ['--seeds', '8001..8008', '--once'], suite: 'sim', timeout: 900)
test('sim_links_jobs', sim_exe, args: ['--seeds', '4008001..4008004'], suite: 'sim', timeout: 900)
# In these seeds the leader notices silent hosts: in drills, among random faults, with releases, drains and volumes, and with jobs.
foreach name, seeds : {'drills': '6500..6511', 'faults': '6001..6003', 'releases': '2546001..2546002', 'jobs': '4006001..4006006'}
    test('sim_silence_' + name, sim_exe, args: ['--seeds', seeds, '--once'], suite: 'sim', timeout: 900)
endforeach
# Seeds from 4000000 on have jobs.
test('sim_jobs', sim_exe, args: ['--seeds', '4000005..4000250', '--once'], suite: 'sim', timeout: 900)
test('sim_jobs_twice', sim_exe, args: ['--seeds', '4000001..4000004'], suite: 'sim', timeout: 900)
test('sim_jobs_all', sim_exe, args: ['--seeds', '4000251..4002000', '--once'], suite: ['sim', 'long'], timeout: 1800)
# Each of these seeds fails without the fix for the bug that seeds.txt describes.
foreach seed : ['47006', '47038', '47040', '500016', '505033', '505053', '520121', '2005167', '2500021', '2505032', '2505098', '2755017', '2755032', '2755041', '2755125', '2759033', '2780030', '3008041', '3008057', '3008074', '3008079', '3008182', '4001162']
    test('sim_seed_' + seed, sim_exe, args: ['--seeds', seed + '..' + seed, '--once'], suite: 'sim', timeout: 300)
endforeach
# The golden traces: what happens, in which order and when. After an intended change, run: sim --story NAME > golden/NAME.txt
foreach story : ['life', 'restart', 'failover', 'lost_host']
    test('story_' + story, find_program('golden.sh'), args: [sim_exe, story, files('golden' / story + '.txt')], suite: 'story')
endforeach
# For the build with sanitizers, which is many times slower.
test('sim_few', sim_exe, args: ['--seeds', '1001..1010', '--once'], suite: 'sanitized', timeout: 300)
test('sim_few_jobs', sim_exe, args: ['--seeds', '4000001..4000009', '--once'], suite: 'sanitized', timeout: 300)

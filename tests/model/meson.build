# Models of the replicated log, searched with spin; `meson test --suite model`. Each row has: the name, the expected result (holds
# or fails), the model, and its macros.
model_tests = [
    ['log', 'holds', 'log.pml', []],
    ['log_four_ballots', 'holds', 'log.pml', ['-DBALLOTS=4', '-DLEARNERS=4']],
    ['lost_disk', 'holds', 'lost_disk.pml', ['-DBALLOTS=2']],
    ['lost_disk_three_ballots', 'holds', 'lost_disk.pml', ['-DLEARNERS=0']],
    ['away', 'holds', 'lost_disk.pml', ['-DBALLOTS=2', '-DAWAY']],
    ['away_asks_again', 'holds', 'lost_disk.pml', ['-DBALLOTS=2', '-DAWAY', '-DMUTANT_REMOVED_VOTES', '-DASKS_AGAIN']],
    ['grow', 'holds', 'lost_disk.pml', ['-DBALLOTS=2', '-DQ=1', '-DNEXT_Q=2']],
    ['log_not_tidied', 'holds', 'log.pml', ['-DBALLOTS=2', '-DNO_TIDY']],
    ['lost_disk_not_tidied', 'holds', 'lost_disk.pml', ['-DBALLOTS=2', '-DNO_TIDY']],
    ['naive', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DNAIVE=1']],
    ['naive_with_promise', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DNAIVE=2']],
    ['naive_of_five', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DNAIVE=1', '-DQ=3']],
    ['mutant_removed_votes', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DAWAY', '-DMUTANT_REMOVED_VOTES']],
    ['mutant_goes_on', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DQ=1', '-DNEXT_Q=2', '-DMUTANT_GOES_ON']],
    ['mutant_old_promises', 'fails', 'lost_disk.pml', ['-DBALLOTS=2', '-DMUTANT_OLD_PROMISES']],
]
foreach mutant : ['BELOW_PROMISE', 'NO_RAISE', 'FIRST_VALUE', 'ANY_RECORD', 'QUORUM_OF_ONE', 'NO_FETCH', 'EARLY_MAP', 'BALLOT_AGAIN']
    model_tests += [['mutant_' + mutant.to_lower(), 'fails', 'log.pml', ['-DMUTANT_' + mutant]]]
endforeach
model_tests += [['epochs', 'holds', 'epochs.pml', []], ['epochs_without_margin', 'holds', 'epochs.pml', ['-DMARGIN=0']]]
foreach mutant : ['OWN_EPOCH', 'LATE_OFFSET', 'NO_CHECK']
    model_tests += [['mutant_' + mutant.to_lower(), 'fails', 'epochs.pml', ['-DMUTANT_' + mutant]]]
endforeach
run_model = find_program('run_model.sh')
foreach t : model_tests
    test(t[0], run_model, args: [t[1], files(t[2]), t[3]], suite: 'model', timeout: 300)
endforeach
test('run_model', find_program('selftest.sh'), suite: 'model', timeout: 300)

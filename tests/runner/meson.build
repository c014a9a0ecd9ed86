test('runner_selftest', lint_python, suite: 'lint', timeout: 120, args: files('test_runner.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])
test('drills_selftest', lint_python, suite: 'lint', timeout: 60, args: files('../package/test_drills.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])
test('reports_selftest', lint_python, suite: ['lint', 'root', 'tools'], timeout: 120, args: files('test_reports.py'))
test('postgres_rules', lint_python, suite: 'lint', timeout: 60, args: files('../package/test_postgres_rules.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])

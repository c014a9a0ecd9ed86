test('runner_selftest', lint_python, suite: 'lint', timeout: 120, args: files('test_runner.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])

# Rules that no compiler knows; `meson test --suite lint`.
lint_python = import('python').find_installation('python3')
test('rules', lint_python, suite: 'lint', timeout: 120, args: [files('lint.py'), test_source_root])
test('format', lint_python, suite: ['lint', 'tools'], timeout: 300, args: [files('lint.py'), test_source_root, '--format'])
test('modules', lint_python, suite: 'lint', timeout: 120, args: [files('modules.py'), test_source_root],
    env: ['PYTHONDONTWRITEBYTECODE=1'])
test('modules_selftest', lint_python, suite: 'lint', timeout: 60, args: files('test_modules.py'),
    env: ['PYTHONDONTWRITEBYTECODE=1'])
test('keys', lint_python, suite: 'lint', timeout: 120, args: [files('keys.py'), test_source_root])
test('keys_selftest', lint_python, suite: 'lint', timeout: 60, args: files('test_keys.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])
test('links', lint_python, suite: 'lint', timeout: 120, args: [files('links.py'), test_source_root], env: ['PYTHONDONTWRITEBYTECODE=1'])
test('links_selftest', lint_python, suite: 'lint', timeout: 60, args: files('test_links.py'), env: ['PYTHONDONTWRITEBYTECODE=1'])
if not sanitizing and not get_option('fuzz')
    test('portable_client', lint_python, suite: 'lint', timeout: 60, args: [files('client.py'), meson.project_build_root(), client_lib_sources], depends: muster,
        env: ['PYTHONDONTWRITEBYTECODE=1'])
endif
test('rules_selftest', lint_python, suite: 'lint', timeout: 60, args: files('test_lint.py', 'lint.py'))
test('generated', lint_python, suite: 'lint', timeout: 60, args: [test_source_root / 'scripts' / 'generate-from-api', '--check'])
reference_needs = [muster, muster_daemon]
foreach _, target : plugin_targets
    reference_needs += target
endforeach
test('reference', lint_python, suite: ['lint', 'tools'], timeout: 120, depends: reference_needs,
    args: [test_source_root / 'scripts' / 'generate-reference', meson.project_build_root(), '--check'])
mkdocs = find_program('mkdocs', required: false)
if mkdocs.found()
    test('website', mkdocs, suite: ['lint', 'tools'], timeout: 120, workdir: test_source_root, env: ['PYTHONDONTWRITEBYTECODE=1'],
        args: ['build', '--strict', '--site-dir', meson.project_build_root() / 'site'])
endif
# The usual linters of the other languages. Their results depend on their versions, so the first tier leaves them out.
# shellcheck's warnings fail the test, and its notes do not.
flake8 = find_program('flake8', required: false)
if flake8.found()
    test('python', flake8, suite: ['lint', 'tools'], timeout: 120, workdir: test_source_root,
        args: ['--max-line-length=190', 'docs/examples', 'scripts/batch-sources', 'scripts/embed-openapi', 'scripts/embed-templates', 'scripts/generate-from-api', 'scripts/generate-reference', 'scripts/mkdocs_hooks.py', 'tests', 'tests/integration/with-zookeeper', 'tests/package/boot',
            'scripts/compose_schema.py', 'scripts/reference_tables.py', 'tests/platforms/with-debian-13', 'tests/platforms/with-docker-28'])
endif
mypy = find_program('mypy', required: false)
if mypy.found()
    test('python_types', mypy, suite: ['lint', 'tools'], timeout: 120, args: ['--strict', '--cache-dir=/dev/null', test_source_root / 'scripts' / 'batch-sources',
        files('../runner/passes.py', '../runner/phase.py', '../runner/summary.py', '../swaps/swaps.py')])
    test('python_types_api', mypy, suite: ['lint', 'tools'], timeout: 120, args: ['--strict', '--cache-dir=/dev/null', '--scripts-are-modules',
        test_source_root / 'scripts' / 'embed-openapi', test_source_root / 'scripts' / 'embed-templates', test_source_root / 'scripts' / 'generate-from-api',
        test_source_root / 'scripts' / 'generate-reference', test_source_root / 'scripts' / 'mkdocs_hooks.py'])
    # Only the image has psycopg2 and psutil.
    test('python_types_postgres', mypy, suite: ['lint', 'tools'], timeout: 120,
        args: ['--strict', '--cache-dir=/dev/null', '--disable-error-code=import', test_source_root / 'docs/examples/postgres17'])
endif
shellcheck = find_program('shellcheck', required: false)
if shellcheck.found()
    test('shell', shellcheck, suite: ['lint', 'tools'], timeout: 120, workdir: test_source_root,
        args: ['--severity=warning', '.ci/run', 'cli/ssh/steps.sh', 'core/include/muster/locked/build-id.sh', 'plugins/api/ui/build-page.sh', 'tests/ui/run', 'scripts/bench', 'scripts/debian/muster-slice-generator', 'scripts/debian/preinst', 'scripts/debian/postinst', 'scripts/debian/prerm', 'scripts/debian/postrm', 'scripts/debian/start', 'scripts/debian/zookeeper',
            'tests/integration/systemctl', 'scripts/ha-demo', 'scripts/install-packages', 'scripts/package', 'scripts/quickstart',
            'docs/examples/postgres17/pgbackrest-push.sh', 'scripts/build-name', 'scripts/compiler', 'scripts/container/choose', 'scripts/container/entrypoint', 'scripts/container/run', 'scripts/image', 'scripts/release',
            'scripts/test', 'tests/integration/released', 'tests/integration/with-dockerd', 'tests/integration/with-own-network', 'tests/model/run_model.sh', 'tests/package/inside',
            'tests/runner/tiers', 'tests/runner/timed', 'tests/runner/without-reports', 'tests/integration/cheaper/containerd', 'tests/integration/cheaper/restic'])
endif
tsc = find_program('tsc', required: false)
if tsc.found() and has_ui
    test('types', tsc, suite: ['lint', 'tools'], timeout: 300, args: ['-p', test_source_root / 'plugins' / 'api' / 'ui' / 'page'])
endif
# clang-tidy keeps two processors busy for a minute, so it has a suite of its own.
test('clang_tidy', lint_python, suite: ['tidy', 'tools'], timeout: 1800, args: [files('tidy.py'), meson.project_build_root()])

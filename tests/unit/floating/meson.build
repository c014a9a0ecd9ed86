# The pure parts of extension/floating. tests/integration/floating.py has real hosts and keepalived.
if dep_cmocka.found()
    test('floating_rules', executable('test_floating', 'test_floating.c', link_with: plugin_parts['extension_floating'], c_args: test_args,
        dependencies: [test_dep, dep_floating]), suite: 'unit')
    test('floating_contact', executable('test_floating_contact', 'test_contact.c', link_with: plugin_parts['extension_floating'], c_args: test_args,
        dependencies: [test_dep, dep_floating]), suite: 'unit')
endif

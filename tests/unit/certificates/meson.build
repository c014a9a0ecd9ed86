# The decisions of extension/certificates. tests/integration/certificate_orders.py has a real lego.
if dep_cmocka.found()
    test('certificates_book', executable('test_certificates_book', 'test_certificates_book.c', link_with: plugin_parts['extension_certificates'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_certificates']['deps']]), suite: 'unit', timeout: 120)
endif

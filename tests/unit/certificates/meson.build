# The decisions of extension/certificates. tests/integration/certificate_orders.py has a real lego.
foreach name : dep_cmocka.found() ? ['certificates_book', 'certificates_limits'] : []
    test(name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_certificates'], c_args: test_args,
        dependencies: [test_dep, plugin_list['extension_certificates']['deps']]), suite: 'unit', timeout: 120)
endforeach

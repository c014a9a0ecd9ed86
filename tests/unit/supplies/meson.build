# The thresholds and the volume scan of extension/supplies. tests/integration/running_out.py has real disks and certificates.
if dep_cmocka.found()
    foreach name : ['supplies', 'volume_gauge']
        test(name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_supplies'], c_args: test_args,
            include_directories: '../../../plugins/extension/supplies', dependencies: [test_dep, plugin_list['extension_supplies']['deps']]), suite: 'unit')
    endforeach
endif

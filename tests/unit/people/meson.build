# Parts of extension/people, with a clock that tests/integration/people.py cannot set.
foreach name : dep_cmocka.found() ? ['people_book', 'people_peers', 'people_roles'] : []
    test(name, executable('test_' + name, 'test_' + name + '.c', link_with: plugin_parts['extension_people'], c_args: test_args,
        include_directories: include_directories('../../../plugins/extension/people'),
        dependencies: [test_dep, plugin_list['extension_people']['deps']]), suite: 'unit', timeout: 120)
endforeach

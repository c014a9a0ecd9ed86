# The records of extension/people, over more time than tests/integration/people.py has.
if dep_cmocka.found()
    test('people_book', executable('test_people_book', 'test_people_book.c', link_with: plugin_parts['extension_people'], c_args: test_args,
        include_directories: include_directories('../../../plugins/extension/people'),
        dependencies: [test_dep, plugin_list['extension_people']['deps']]), suite: 'unit', timeout: 120)
endif

# One folder for each extension, in alphabetical order.
subdir('acl_review')
subdir('fetcher')
subdir('file_access')
subdir('join_server')
subdir('skeleton')
subdir('store')
subdir('usage')
subdir('volume_program')

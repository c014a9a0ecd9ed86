# One folder for each extension, in alphabetical order.
subdir('acl_review')
subdir('alerts')
subdir('approvals')
subdir('autoscale')
subdir('backups')
subdir('certificates')
subdir('fetcher')
subdir('file_access')
subdir('folders')
subdir('forward')
if needs_parts_of['extension_history']
    subdir('history')
endif
subdir('identities')
subdir('images')
subdir('join_server')
subdir('judge')
subdir('logs')
subdir('masters')
if needs_parts_of['extension_people']
    subdir('people')
endif
subdir('skeleton')
subdir('store')
subdir('supplies')
subdir('turns')
subdir('usage')
subdir('volume_program')

subdir('apps')
subdir('jobs')
subdir('skeleton')

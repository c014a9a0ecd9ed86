subdir('apps')
subdir('skeleton')

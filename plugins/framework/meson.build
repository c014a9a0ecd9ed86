subdir('apps')

subdir('in_memory')
subdir('zk')
subdir('skeleton')

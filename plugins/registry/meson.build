subdir('in_memory')
subdir('replicated_log')
subdir('zk')
subdir('skeleton')

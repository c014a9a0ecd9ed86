subdir('docker')
subdir('external')
subdir('mesos')
subdir('skeleton')

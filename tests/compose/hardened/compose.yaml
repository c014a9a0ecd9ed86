services:
  app:
    image: app
    read_only: true
    tty: false
    tmpfs: ["/run", "/tmp:size=64m"]
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    security_opt: ["no-new-privileges:true"]
    sysctls: [net.core.somaxconn=1024]
    ulimits: {nproc: 512, nofile: {soft: 1024, hard: 4096}}
    shm_size: 1.5gb
    pids_limit: 100
    mem_limit: 512m
    mem_reservation: 128m
    cpus: 1.5
    group_add: [audio, "44"]
    extra_hosts: ["gateway:10.0.0.1", "six=[fd00::1]"]
    dns_search: example.org
    devices: [/dev/fuse, "/dev/ttyUSB0:/dev/serial:r"]
    blkio_config: {weight: 300, device_read_bps: [{path: /dev/sda, rate: 12mb}]}
    pull_policy: always
  root:
    image: app
    privileged: true
    pid: host
    extra_hosts: {gateway: 10.0.0.1}
    healthcheck: {disable: true}

# The keys whose effect depends on the machine's kernel. "host" means the namespaces of this test.
x-probe: &probe {image: probe, volumes: ["${OUT}:/out"]}
services:
  open:
    <<: *probe
    environment: {PROBE: open}
    network_mode: host
    pid: host
    uts: host
    userns_mode: host
    cgroup: host
  tuned:
    <<: *probe
    environment: {PROBE: tuned}
    mem_limit: 100m
    memswap_limit: 150m
    mem_swappiness: 7
    oom_kill_disable: true
    blkio_config: {weight: 300}
    cgroup: private
    isolation: default
    security_opt: [seccomp=unconfined]
    logging: {driver: none}

# The keys that shape a container and its process. Each service has many, because containers are what costs time.
x-probe: &probe {image: probe, volumes: ["${OUT}:/out"]}
services:
  plain:
    <<: *probe
    environment: {PROBE: plain}
  person:
    <<: *probe
    command: look 'two words' "it's" a\ b $$HOME ${UNSET:-usual} ""
    environment: {PROBE: person, EMPTY: "", LINES: "a\nb", LEFT_OUT: , dotted.name: Grüße, PORT: "81", BOTH: file}
    env_file: [more.env, {path: absent.env, required: false}, {path: raw.env, format: raw}]
    label_file: more.env
    labels: {org.example.empty: "", org.example.rule: "a=b, c"}
    user: app
    group_add: [audio, "4711"]
    working_dir: /made/here
    hostname: box
    domainname: example.test
    extra_hosts: ["one:192.0.2.7", "two=2001:db8::7"]
    init: true
    tty: true
    stdin_open: true
    stop_signal: SIGQUIT
    pull_policy: never
    attach: false
    logging: {driver: json-file, options: {max-size: 5m, max-file: "4"}}
  confined:
    <<: *probe
    entrypoint: [look, first]
    command: [second, ""]
    environment: [PROBE=confined]
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE, CAP_CHOWN]
    security_opt: ["no-new-privileges:true"]
    tmpfs: [/run, "/scratch:size=3m,mode=1770,uid=5,exec"]
    volumes: ["${OUT}:/out", {type: tmpfs, target: /cache, tmpfs: {size: 2m, mode: 0o750}}]
    shm_size: 7m
    sysctls: {net.core.somaxconn: 777, kernel.msgmax: 9000}
    ulimits: {nofile: {soft: 777, hard: 888}, core: 4096}
    devices: ["/dev/null:/dev/probe:rw"]
    device_cgroup_rules: ["c 1:3 mr"]
    oom_score_adj: 333
    pids_limit: 77
    cpus: 0.75
    cpu_shares: 333
    cpuset: "0"
    mem_limit: 100m
    mem_reservation: 50m
    ipc: shareable
    runtime: runc
  deployed:
    <<: *probe
    entrypoint: look alone
    environment: {PROBE: deployed}
    user: "123:456"
    network_mode: none
    stdin_open: true
    deploy:
      resources:
        limits: {cpus: "0.5", memory: 20M, pids: 66}
        reservations: {cpus: "0.25", memory: 10M}
  inherits:
    <<: *probe
    image: probe-entrypoint
    environment: {PROBE: inherits, OF_IMAGE: }
    cpu_period: 50000
    cpu_quota: 40000
  emptied:
    <<: *probe
    image: probe-entrypoint
    command: []
    environment: {PROBE: emptied, ROUND: 1.10, OCTAL: 010, TRUTH: True}
  replaces:
    <<: *probe
    image: probe-entrypoint
    entrypoint: []
    command: look own
    user: root
    environment: {PROBE: replaces}

x-probe: &probe {image: probe, volumes: ["${OUT}:/out"]}
services:
  base:
    <<: *probe
    hostname: basement
    deploy: {update_config: {monitor: 1s}}
    ipc: shareable
    ports: ["8401:80"]
    expose: [81, 90-91/udp]
    environment: {VERSION: "${VERSION:-1}"}
    command: sh -c 'echo $$VERSION > /dev/shm/version; httpd -p 127.0.0.1:82 -h /dev/shm; exec ready base'
  side:
    image: probe
    volumes: ["${OUT}:/out", "data:/data"]
    network_mode: service:base
    ipc: service:base
    command: sh -c 'httpd -p 80 -h /dev/shm; exec ready _side'
  chained:
    <<: *probe
    network_mode: service:side
    pid: service:base
    command: >
      sh -c 'until wget -qO- 127.0.0.1:82/version && wget -qO- other/passwd && grep -a "bin/ready.base" /proc/1/cmdline; do sleep 0.1; done;
      say sees-$$(wget -qO- 127.0.0.1:82/version) $$(hostname); exec ready _chained'
  other:
    <<: *probe
    command: sh -c 'httpd -h /etc; exec ready other'
volumes:
  data:

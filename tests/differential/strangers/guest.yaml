x-all: &all {image: probe-strangers, volumes: ["${OUT}:/out"], stop_grace_period: 1s, expose: [80], sysctls: {net.ipv4.tcp_syn_retries: 1}}
services:
  guest: {<<: *all, command: [meet, guest], networks: [default, strangers_common]}
  cache: {<<: *all, command: [meet, cache]}
networks:
  strangers_common: {external: true}

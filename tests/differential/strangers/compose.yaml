x-all: &all {image: probe-strangers, volumes: ["${OUT}:/out"], stop_grace_period: 1s, expose: [80], sysctls: {net.ipv4.tcp_syn_retries: 1}}
services:
  web: {<<: *all, command: [meet, web], networks: [default, back], ports: ["8701:80"]}
  db: {<<: *all, command: [meet, db], networks: [back]}
  api: {<<: *all, command: [meet, api], networks: [default, common]}
networks:
  back: {internal: true}
  common: {name: strangers_common}

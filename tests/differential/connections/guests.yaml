x-all: &all
  image: probe
  volumes: ["${OUT}:/out"]
  stop_grace_period: 1s
  command:
    - sh
    - -c
    - |
      until timeout 5 wget -qO- server/name; do sleep 0.2; done
      for name in server:84 connections-server-1 replicas; do say $$WHO.$$name $$(wget -qO- $$name/name 2>/dev/null || echo none); done
      exec ready $$WHO
services:
  by-name: {<<: *all, environment: {WHO: by-name}, networks: [connections_common]}
  by-project: {<<: *all, environment: {WHO: by-project}}
networks:
  connections_common: {external: true}
  default: {external: true, name: connections_default}

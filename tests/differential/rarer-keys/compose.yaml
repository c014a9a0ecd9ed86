# The keys that the projects of the single topics do not have.
include: [{path: part/part.yaml, project_directory: part}]
services:
  built:
    build: {context: part, dockerfile: Steps, target: wanted, args: {WORD: given}, network: none, pull: false, no_cache: true, tags: [rarer-tag], labels: {built: "yes"}}
    environment: {PROBE: built}
    command: sh -c 'files filled /filled; files bare /bare; echo page >/filled/index.html; httpd -h /filled; exec look'
    volumes: ["${OUT}:/out", "filled:/filled", {type: volume, source: bare, target: /bare, volume: {nocopy: true}}]
    ports: [{target: 80, published: "8690", host_ip: 127.0.0.1, protocol: tcp}, {target: 80, published: "8691", app_protocol: http}]
    healthcheck: {test: test -e /out/built.ready, interval: 1s, timeout: 60s, retries: 100}
    devices: [{source: /dev/null, target: /dev/probe, permissions: r}]
    networks: [default, closed]
  borrower:
    image: probe
    depends_on: {built: {condition: service_healthy}}
    volumes_from: ["built:ro"]
    volumes: ["${OUT}:/out", "memory:/memory"]
    networks: [closed]
    healthcheck: {disable: true}
    command: sh -c 'files borrowed /filled; see memory stat -fc %T /memory; until wget -qO /out/inner built; do sleep 0.2; done; exec ready borrower'
  resolver:
    image: probe
    profiles: [wanted]
    dns_opt: ["timeout:7"]
    dns_search: [example.test]
    volumes: ["${OUT}:/out", {type: bind, source: ./made, target: /made, bind: {create_host_path: true}}]
    command: sh -c 'for word in timeout:7 example.test; do see resolver grep -o $$word /etc/resolv.conf; done; files made /made; exec ready resolver'
  unwanted: {image: probe, profiles: [other], volumes: ["${OUT}:/out"], command: say unwanted runs}
networks:
  closed: {internal: true}
volumes:
  filled:
  bare:
  memory: {driver: local, driver_opts: {type: tmpfs, device: tmpfs, o: size=1m}}

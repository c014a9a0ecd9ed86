x-all: &all {image: probe, volumes: ["${OUT}:/out"], stop_grace_period: 1s}
services:
  server:
    <<: *all
    image: probe-server
    expose: [80, 81, 82, 9200]
    ports: ["8201:80", "8202:9200"]
    healthcheck: {test: [CMD, "true"], interval: 1s}
    command:
      - sh
      - -c
      - |
        say own-name $$(ip addr | grep -cF " $$(nslookup -type=a server. | awk '/^Address: /{print $$2; exit}')/")
        exec serve server
    networks:
      default: {aliases: [either]}
      fixed: {ipv4_address: 172.29.82.5}
      named:
  replicas:
    <<: *all
    image: probe-server
    expose: [80, 9200]
    deploy: {replicas: 2}
    command: [serve, replicas]
    networks: {default: {aliases: [either]}}
  resolver:
    <<: *all
    command: [ready, resolver]  # steps.py serves its port
    networks: {fixed: {ipv4_address: 172.29.82.53}}
  client:
    <<: *all
    dns: [172.29.82.53]
    networks: [default, fixed]
    links: ["server:linked"]
    command:
      - sh
      - -c
      - |
        until [ -e /out/_go ] && timeout 5 wget -qO- server/name replicas/name && nslookup -type=a printer.office.example.; do sleep 0.2; done
        for name in server replicas; do
          say closed.$$name $$(nc -w 60 $$name 9200 -e true 2>&1 | grep -o 'refused')
          say peer.$$name $$(ip addr | grep -cF " $$(wget -qO- $$name/cgi-bin/peer)/")
        done
        say half-close $$(echo -n four | nc server 81)
        for name in linked connections-server-1 172.29.82.5; do see name.$$name wget -qO- $$name/name; done
        say shared-alias $$(for ip in $$(nslookup -type=a either. | awk '/^Address: /{print $$2}'); do wget -qO- $$ip/name; done | sort -u)
        say own-server $$(nslookup -type=a printer.office.example. | grep -o 10.77.0.200)
        exec ready client
networks:
  fixed: {ipam: {config: [{subnet: 172.29.82.0/24}]}}
  named: {name: connections_common}

# Uses the keys whose translation has changed between versions.
services:
  db: {image: postgres, volumes: ["data:/var/lib/postgresql/data"], container_name: the-db, environment: [PGDATA]}
  migrate:
    image: app
    volumes: ["./conf:/conf:ro", "./site.key:/site.key:ro"]
    deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}
  web:
    image: app
    ports: ["8000:80"]
    healthcheck: {test: "true", interval: 10s}
    dns: [192.0.2.1]
    depends_on: {db: {condition: service_started}, migrate: {condition: service_completed_successfully}}
    deploy: {update_config: {failure_action: rollback}}
  routed:
    image: app
    labels: [traefik.enable=true]
    stdin_open: true
    dns: [192.0.2.1]
    restart: "no"
    networks: {edge: {ipv4_address: 192.0.2.9, aliases: [pool]}}
    volumes: ["./conf:/conf:ro", "./site.key:/site.key:ro", "./plain:/plain:ro"]
    configs: [{source: text, target: /named, uid: "4"}, {source: text, target: /closed, mode: 0400}, text]
  shell: {image: app, stdin_open: true, tty: true, cpu_shares: 512, networks: {edge: {aliases: [pool]}}, volumes: ["./plain:/plain:ro"]}
networks: {edge: {name: edge}}
volumes: {data: }
configs: {text: {content: text}}

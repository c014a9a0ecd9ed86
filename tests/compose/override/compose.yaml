services:
  web:
    image: web:1
    command: serve --debug
    environment: {MODE: development, KEPT: "1", DROPPED: "1"}
    ports: ["8000:80"]
    volumes: ["/srv/a:/data:ro", "/srv/logs:/logs:ro"]
    cap_add: [NET_ADMIN]
    healthcheck: {test: [CMD, check, one], interval: 10s}
    build: .
  admin:
    image: admin
    ports: ["9000:9000"]

services:
  web:
    image: web:2
    command: [serve]
    environment:
      MODE: production
      DROPPED: !reset null
    ports: ["8000:80", "8443:443"]
    volumes: ["/srv/b:/data:ro"]
    cap_add: [NET_ADMIN, SYS_TIME]
    healthcheck: {test: [CMD, check, two]}
    build: !reset null
  admin:
    ports: !override ["9001:9000"]

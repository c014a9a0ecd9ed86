services:
  db:
    image: busybox
    init: true
    command: [sh, -c, 'echo db-one; echo db-two >&2; exec httpd -f -h /data']
    volumes: ["data:/data"]
  web:
    build: web
    init: true
    ports: ["8400:80"]
    environment: {GREETING: "${GREETING:-hello}"}
    depends_on: [db]
    x-muster: {release: {watchSeconds: 2}}
  tool:
    image: busybox
    profiles: [tools]
    command: [cat, /data/orders, /web/Dockerfile]
    volumes: ["data:/data", "./web:/web:ro"]
volumes:
  data:

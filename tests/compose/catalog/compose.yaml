x-settings: &settings
  DB_HOST: postgres
  DB_PORT: 5433
  BASE_URL: ${SCHEME:-https}://${DOMAIN:-wiki.localhost}
x-limits: &limits
  resources:
    limits: {memory: "${MEMORY_LIMIT:-1G}"}
services:
  wiki:
    image: wiki:${VERSION:-2.5}
    environment:
      <<: *settings
      ROLE: web
    networks: [internal, traefik]
    healthcheck:
      test: wget -q -O /dev/null http://wiki:3000/healthz || exit 1
      start_period: 1m30s
    deploy:
      <<: *limits
      labels:
        - traefik.enable=true
        - traefik.http.routers.wiki-${NUMBER:-1}.rule=Host(`${DOMAIN:-wiki.localhost}`)
  postgres:
    image: postgres:15-alpine
    environment: [PGPORT=5433]
    volumes: ["${VOLUME_PATH:-}data:/var/lib/postgresql/data"]
    networks: [internal]
volumes:
  data:
networks:
  internal: {driver: overlay, attachable: true}
  traefik: {external: true}

x-app: &app
  build: ./app
  restart: unless-stopped
  secrets: [password]
  depends_on: {db: {condition: service_healthy}}

services:
  web:
    <<: *app
    command: python3 shop.py web
    expose: [8000]
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1:8000/health"]}
    deploy: {replicas: 2}
    x-muster:
      expose: [{host: shop.example.org, protocol: http, https: redirect}]
      release: {canary: 1, watchSeconds: 10}
  worker:
    <<: *app
    command: python3 shop.py worker
  db:
    image: registry.example.org/postgres
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 5s, start_period: 5m}
    volumes: ["data:/var/lib/postgresql/data"]

volumes:
  data:
    x-muster:
      backup:
        to: offsite
        maxPauseSeconds: 60
        verify:
          cmd: |
            rm -f "$$PGDATA/postmaster.pid"
            echo 'select 1 / count(*) from orders' | postgres --single -c exit_on_error=on postgres

secrets:
  password: {file: ./password.txt}

# PostgreSQL that fails over, as the service `db`. It needs Muster and three hosts.
# The manual has its steps in how-to/postgres.md, and its settings in reference/postgres.md.
services:
  db:
    build:
      context: .
      args:
        PACKAGES: ${POSTGRES_PACKAGES:-}
    restart: always
    environment:
      POSTGRES_USER: ${POSTGRES_USER:-postgres}
      POSTGRES_DB: ${POSTGRES_DB:-${POSTGRES_USER:-postgres}}
      POSTGRES_BACKUP_CHECK: ${POSTGRES_BACKUP_CHECK:-}
    secrets: [postgres-password, patroni-password]
    volumes: ["patroni:/data"]
    expose: [5432, 8009]
    shm_size: 256m
    stop_grace_period: 2m
    deploy:
      replicas: 3
      placement: {max_replicas_per_node: 1}
      update_config: {parallelism: 1, order: stop-first}
    x-muster:
      mounts: {/data: {shared: false}}
      reachableFrom: []
      expose: [{port: tcp-5432, roleCheck: {port: tcp-8009, path: /primary}}]
      healthChecks: [{protocol: MESOS_HTTP, port: 8009, path: /health, delaySeconds: 0, intervalSeconds: 2, timeoutSeconds: 5, maxConsecutiveFailures: 0}]
      backup:
        to: ${POSTGRES_BACKUP_TARGET:-offsite}
        followsRole: true
        method: command
        cmd: database dump
        path: /data/dump
        verify: {cmd: database verify}

volumes:
  patroni:

secrets:
  postgres-password: {environment: POSTGRES_PASSWORD}
  patroni-password: {environment: PATRONI_PASSWORD}

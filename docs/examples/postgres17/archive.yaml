# Point-in-time recovery for the service `db`. Include this file after compose.yaml, in the same `path`.
x-archive: &archive
  POSTGRES_ARCHIVE_URL: ${POSTGRES_ARCHIVE_URL:?set it to https://HOST/BUCKET/DIRECTORY}
  POSTGRES_ARCHIVE_REGION: ${POSTGRES_ARCHIVE_REGION:-us-east-1}
  POSTGRES_ARCHIVE_KEY_ID: ${POSTGRES_ARCHIVE_KEY_ID:?set it to the id of the S3 key}
  POSTGRES_ARCHIVE_DAYS: ${POSTGRES_ARCHIVE_DAYS:-14}
  POSTGRES_ARCHIVE_CA: ${POSTGRES_ARCHIVE_CA:-}

services:
  db:
    environment: *archive
    secrets: [postgres-archive-password, postgres-bucket-password]

  # This service runs all restores, and is unhealthy while the archive has a problem.
  # The health of `db` cannot report that, because an unhealthy instance would block the release that fixes it.
  db-archive:
    build:
      context: .
      args:
        PACKAGES: ${POSTGRES_PACKAGES:-}
    command: [database, monitor]
    restart: always
    depends_on: {db: {condition: service_healthy}}
    environment:
      <<: *archive
      POSTGRES_SERVICE: db
      POSTGRES_USER: ${POSTGRES_USER:-postgres}
      POSTGRES_DB: ${POSTGRES_DB:-${POSTGRES_USER:-postgres}}
      POSTGRES_BACKUP_CHECK: ${POSTGRES_BACKUP_CHECK:-}
      POSTGRES_ARCHIVE_TEST_MINUTES: ${POSTGRES_ARCHIVE_TEST_MINUTES:-1440}
    secrets: [postgres-password, patroni-password, postgres-archive-password, postgres-bucket-password]
    shm_size: 256m
    healthcheck: {test: [CMD, database, check-archive], interval: 15s, timeout: 30s, retries: 4, start_period: 2m}
    x-muster:
      reachableFrom: []
      whenUnhealthy: keep

secrets:
  postgres-archive-password: {environment: POSTGRES_ARCHIVE_PASSWORD}
  postgres-bucket-password: {environment: POSTGRES_ARCHIVE_SECRET_KEY}

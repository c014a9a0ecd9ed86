services:
  web:
    extends: {file: common/base.yaml, service: app}
    environment: {ROLE: web}
    ports: ["8001:80"]
  canary:
    extends: worker
    image: app:next
  worker:
    extends: {file: common/base.yaml, service: app}
    command: work

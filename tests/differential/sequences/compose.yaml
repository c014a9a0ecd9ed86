x-service: &service
  image: ${IMAGE}
  restart: unless-stopped
  stop_grace_period: 60s
  deploy: {update_config: {monitor: 0s}}
services:
  db:
    <<: *service
    environment: {NAME: db, EDIT: "${db}"}
    expose: [80]
    volumes: ["${OUT}:/out", "data:/data"]
  worker:
    <<: *service
    environment: {NAME: worker, EDIT: "${worker}"}
    volumes: ["${OUT}:/out"]
    depends_on: [db]
volumes:
  data:

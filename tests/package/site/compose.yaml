x-app: &app
  build: .
  restart: unless-stopped
  expose: [8000]
  healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1:8000/"]}

services:
  web:
    <<: *app
    deploy: {replicas: 2}
    x-muster:
      expose: [{host: web.example.org, protocol: http}]
  api:
    <<: *app
    deploy: {replicas: 2}
  solo:
    <<: *app
    x-muster:
      expose: [{host: solo.example.org, protocol: http}]

x-app: &app
  image: registry.example/shop:3
  environment:
    DATABASE_URL: postgres://shop@db/shop
    PUBLIC_URL: http://web:8000
  secrets: [password]

services:
  web:
    <<: *app
    expose: [8000]
    depends_on:
      load_data: {condition: service_completed_successfully}
  worker:
    <<: *app
    command: work
    depends_on:
      migrate: {condition: service_completed_successfully}
  load_data:
    <<: *app
    command: load --all
    restart: on-failure:3
    ports: ["9000:9000"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      search: {condition: service_started}
  migrate:
    image: postgres:16
    command: psql -h db -f /schema.sql
    restart: "no"
    configs: [{source: schema, target: /schema.sql}]
    volumes: ["data:/var/lib/postgresql/data"]
    deploy: {placement: {constraints: [node.labels.disk == ssd]}}
    depends_on: [db]
  search:
    image: meilisearch
  db:
    image: postgres:16
    volumes: ["data:/var/lib/postgresql/data"]

volumes:
  data:
configs:
  schema: {content: "create table orders (id int);"}
secrets:
  password: {environment: FROM_PROCESS}

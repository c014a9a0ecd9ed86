x-all: &all {image: probe, stop_grace_period: 1s, volumes: ["${OUT}:/out"]}
services:
  db:
    <<: *all
    command: sh -c 'say db.starts x; exec ready db'
    healthcheck: {test: "test -e /out/_imported && say _passed x", interval: 1s, retries: 2}
  app:
    <<: *all
    command: sh -c 'see app cat /out/_imported; exec ready app'
    depends_on: {db: {condition: service_healthy}}

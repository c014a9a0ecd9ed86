# A check only marks a container, and a service waits for just what its file says.
x-all: &all {image: probe, stop_grace_period: 1s, volumes: ["${OUT}:/out"]}
services:
  wrong-check:
    <<: *all
    command: sh -c 'say wrong-check.starts x; echo served >/tmp/index.html; exec httpd -f -p 80 -h /tmp'
    ports: ["8101:80"]
    healthcheck: {test: "say _probes x; curl localhost", interval: 1s, retries: 2}
  # It is healthy only when a job has reached it by its name, and a later service has run.
  store:
    <<: *all
    command: sh -c 'echo open >/tmp/index.html; exec httpd -f -p 80 -h /tmp'
    expose: [80]
    healthcheck: {test: "test -e /out/unseal -a -e /out/second", interval: 1s, start_period: 5m}
  unseal:
    <<: *all
    command: sh -c 'until wget -qO /tmp/answer store; do sleep 0.2; done; see unseal cat /tmp/answer'
    depends_on: [store]
  second:
    <<: *all
    command: say second x
    depends_on: {wrong-check: {condition: service_healthy, required: false}}
  migrate:
    <<: *all
    command: see migrate cat /out/unseal /out/second
    depends_on: {store: {condition: service_healthy}}
  web:
    <<: *all
    command: sh -c 'see web cat /out/migrate; exec ready web'
    depends_on:
      store: {condition: service_healthy}
      migrate: {condition: service_completed_successfully}
      unseal: {condition: service_completed_successfully}

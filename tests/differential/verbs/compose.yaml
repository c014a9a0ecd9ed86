# A service with `exits` runs until steps.py gives it an exit code.
x-all: &all {image: probe, init: true, restart: "no", volumes: ["${OUT}:/out"], x-muster: {release: {watchSeconds: 0}}}
x-exits: &exits
  - sh
  - -c
  - say _$$NAME x; echo $$NAME works; until [ -s /out/_$$NAME.code ]; do sleep 0.1; done; read code </out/_$$NAME.code; rm /out/_$$NAME.code; exit $$code
services:
  worker: {<<: *all, command: *exits, environment: {NAME: worker}}
  import: {<<: *all, command: *exits, environment: {NAME: import}}
  stubborn: {<<: *all, init: false, command: sleep 600, stop_grace_period: 1s}
  web:
    <<: *all
    command: sh -c 'trap "exit 0" TERM; echo web >/tmp/index.html; httpd -f -p 82 -h /tmp & wait'
    ports: ["8471:80", "127.0.0.1:8472:81", "8473:53/udp", "82"]
    volumes: ["data:/data", "named:/named", "/anonymous"]
volumes: {data: {}, named: {name: verbs-own-name}, unused: {}}

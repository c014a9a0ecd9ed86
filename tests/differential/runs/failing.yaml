x-all: &all {image: probe, stop_grace_period: 1s, volumes: ["${OUT}:/out"]}
services:
  never: {<<: *all, restart: "no", command: sh -c 'say never x; exit 1'}
  twice: {<<: *all, restart: "on-failure:1", command: sh -c 'say twice x; exit 1'}
  policy: {<<: *all, restart: always, deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}, command: sh -c 'say policy x; exit 1'}
  after: {<<: *all, command: say after x, depends_on: [never]}

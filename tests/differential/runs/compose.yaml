# How often a service runs. Each run adds an x.
x-all: &all {image: probe, stop_grace_period: 1s, volumes: ["${OUT}:/out"]}
services:
  migrate: {<<: *all, command: say migrate x}
  optional: {<<: *all, command: sh -c 'say optional x; exit 1'}
  once: {<<: *all, command: say once x}
  not-twice: {<<: *all, command: sh -c 'say not-twice x; mkdir /out/_made'}
  db: {<<: *all, command: sh -c 'say db x; exec sleep 600', env_file: db.env, deploy: {restart_policy: {condition: unless-stopped}}}
  follower:
    <<: *all
    command: sh -c 'say follower x; exec sleep 600'
    depends_on: {db: {condition: service_started, restart: true}}
  web:
    <<: *all
    command: sh -c 'say web x; exec sleep 600'
    depends_on:
      db: {condition: service_started}
      migrate: {condition: service_completed_successfully}
      optional: {condition: service_completed_successfully, required: false}

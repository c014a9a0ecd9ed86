x-all: &all {image: probe, init: true, volumes: ["${OUT}:/out"]}
services:
  migrate: {<<: *all, command: say _migrate x}
  app: {<<: *all, command: sleep 600, x-muster: {release: {watchSeconds: 0}}, depends_on: {migrate: {condition: service_completed_successfully}}}
  seed: {<<: *all, command: say _seed x, x-muster: {rerun: false, release: {watchSeconds: 0}}}

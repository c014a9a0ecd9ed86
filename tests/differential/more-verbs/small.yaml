# steps.py also uses this file without its last line.
x-all: &all {image: probe, init: true, command: sleep 600, restart: always, x-muster: {release: {watchSeconds: 0}}}
volumes: {data: {}}
services:
  store: {<<: *all, volumes: ["data:/data", "/anonymous"]}
  other: {<<: *all, volumes: ["/anonymous"]}
  spare: {<<: *all}

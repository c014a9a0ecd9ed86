# steps.py also uses this file without its last line.
x-all: &all {image: probe, init: true, command: sleep 600, restart: always, x-muster: {release: {watchSeconds: 0}}}
volumes: {data: {}}
services:
  store: {<<: *all, volumes: ["data:/data", "/anonymous"]}
  other: {<<: *all, volumes: ["/anonymous"]}
  signalled: {<<: *all, init: false, volumes: ["${OUT}:/out"], command: [sh, -c, "trap 'say _signal hup' HUP; trap exit TERM; say _signal ready; while :; do sleep 0.2; done"]}
  spare: {<<: *all}

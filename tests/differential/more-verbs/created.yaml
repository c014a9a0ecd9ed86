x-all: &all {image: probe, init: true, volumes: ["${OUT}:/out"], x-muster: {release: {watchSeconds: 0}}}
services:
  migrate: {image: probe, volumes: ["${OUT}:/out"], command: say _created.migrate x}
  app:
    <<: *all
    command: sh -c 'say _created.app $$WORD; exec sleep 600'
    environment: {WORD: one}
    scale: 2
    depends_on: {migrate: {condition: service_completed_successfully}}

# `slow` needs more time to stop than it has, and `deaf` has more than any test would wait.
x-all: &all {image: probe, volumes: ["${OUT}:/out"], x-muster: {release: {watchSeconds: 0}}}
services:
  slow:
    <<: *all
    command: sh -c 'trap "sleep 1; say _slow.saved $$WORD; exit 0" TERM; say _slow x; while :; do sleep 0.1; done'
    environment: {WORD: one}
    stop_grace_period: 0s
  deaf:
    <<: *all
    command: sh -c 'trap "say _deaf.asked x" TERM; say _deaf x; while :; do sleep 0.1; done'
    restart: always
    stop_grace_period: 1h

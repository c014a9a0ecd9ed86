x-probe: &probe {image: probe, volumes: ["${OUT}:/out"]}
services:
  hooked:
    image: probe
    container_name: differential_hooked
    volumes: ["${OUT}:/out", "data:/data", /unnamed]
    user: app
    working_dir: /tmp
    environment: {A: service, B: service, VERSION: "${VERSION:-1}"}
    entrypoint: [env, ENTRY=yes]
    # It survives the signal, so only the end of its grace period stops it.
    command: sh -c 'trap "say stops signal" TERM; see prepared cat /data/x /unnamed/x; while :; do sleep 99 & wait; done'
    stop_grace_period: 2s
    deploy: {update_config: {monitor: 1s}}
    pre_start:
      - command: sh -c 'say pre $$(id -u) $$PWD $$A $$B $$ENTRY; echo $$VERSION | tee /data/x /unnamed/x'
        environment: {B: hook}
      - {command: [sh, -c, "say pre-2 $$(id -u) $$PWD $$OTHER $$(cat /data/x)"], image: probe-hook, user: app, working_dir: /etc}
    post_start:
      - command: [sh, -c, 'say post $$(id -u) $$PWD $$A "[$$0]"; sleep 777 > /dev/null 2>&1 &', ""]
      - command: sh -c 'say post-2 $$(id -u) $$PWD $$A'
        user: root
        working_dir: /etc
        environment: [A=hook]
    pre_stop:
      - command: sh -c 'say stops first'
      - command: sh -c '[ $$VERSION = 1 ] || sleep 3; say stops longer than the grace period'
  later:
    <<: *probe
    depends_on: [hooked]
    command: sh -c 'see after-hooks cat /out/post-2; exec ready later'
  next-command:
    <<: *probe
    init: true
    command: sh -c 'say next began; sleep 9999; say next went on'
  below-shell:
    <<: *probe
    stop_grace_period: 1s
    command: [sh, -c, "(trap 'say below signal' TERM; say below began; sleep 9999 & wait); true"]
volumes:
  data:

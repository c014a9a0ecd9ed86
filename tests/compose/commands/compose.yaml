services:
  quoted:
    image: busybox
    command: sh -c 'echo "$$HOME" && sleep 1' a\ b "c \"d\"" '' e"f"g
  folded:
    image: busybox
    command: >
      sh -c "while true; do
        date; sleep 1;
      done"
  both:
    image: busybox
    entrypoint: /bin/tini -g --
    command: [sleep, "60"]
  cleared:
    image: busybox
    entrypoint: []
    command:
      - sh
      - -c
      - |
        echo one
        echo two
  plain:
    image: busybox
    command:
    stop_signal: SIGINT
    stop_grace_period: 1m30s
    working_dir: /srv
    user: "1000:1000"

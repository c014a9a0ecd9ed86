services:
  runtime:
    image: app:1
    init: true
  app:
    extends: {service: runtime}
    command: serve
    environment: [ROLE=none, LANG=C.UTF-8]
    env_file: base.env

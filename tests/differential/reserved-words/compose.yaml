# Names that no app may have.
x-server: &server {image: probe, init: true, command: [sh, -c, "echo $$NAME >/tmp/index.html; exec httpd -f -h /tmp"]}
services:
  restart: {<<: *server, environment: {NAME: restart}, expose: [80]}
  tasks: {<<: *server, environment: {NAME: tasks}}
  Versions: {image: probe, volumes: ["${OUT}:/out"], command: say versions ran}
  _client_:
    image: probe
    volumes: ["${OUT}:/out"]
    depends_on: {restart: {condition: service_started}, tasks: {condition: service_started}, Versions: {condition: service_completed_successfully}}
    command: [sh, -c, 'for name in restart tasks; do until page=$$(wget -qO- $$name); do sleep 0.2; done; say $$name $$page; done; exec look']
    environment: {PROBE: client}

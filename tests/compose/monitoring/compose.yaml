services:
  exporter:
    image: prom/node-exporter
    hostname: "{{.Node.Hostname}}"
    command: ["--path.rootfs=/host", "--collector.filesystem.mount-points-exclude=^/(sys|proc)($$|/)"]
    volumes: ["/:/host:ro", "state:/state"]
    deploy:
      mode: global
      resources:
        limits: {cpus: "0.25", memory: 128M}
        reservations: {cpus: "0.05", memory: 32M}
  prometheus:
    image: prom/prometheus
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
        mode: 0440
    logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
    deploy:
      placement:
        constraints: [node.role == manager, node.labels.disk==ssd, "node.hostname != test.example"]
configs:
  prometheus:
    file: prometheus.yml
volumes:
  state:

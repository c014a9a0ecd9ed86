services:
  prometheus:
    image: prometheus
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./prometheus:/etc/prometheus", "series:/prometheus"]
  exporter:
    image: node-exporter
    restart: unless-stopped
    command: [--path.procfs=/host/proc, --collector.disable-defaults, --collector.loadavg]
    volumes: ["/proc:/host/proc:ro"]

volumes:
  series:

global:
  scrape_interval: 1s
scrape_configs:
  - job_name: one
    static_configs:
      - targets: ["exporter:9100"]

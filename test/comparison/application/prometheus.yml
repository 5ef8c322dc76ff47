scrape_configs:
  - job_name: web
    scrape_interval: 3s
    metrics_path: /cgi-bin/metrics
    static_configs: [{targets: ["web:8000"]}]

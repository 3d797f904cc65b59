global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: spark-questdb
    metrics_path: /metrics/prometheus/
    static_configs:
      - targets: ["spark:4040"]

# QuestDB, a Spark stream with the sink, Prometheus and Grafana, to try an outage on one machine:
#
#   make docker                    builds the sink's jar and the image of the trial server
#   cd examples/monitoring
#   docker compose up -d
#   docker compose stop questdb    rows wait on Spark's disk
#   docker compose start questdb   they arrive
#
# The public images of Spark, Prometheus and Grafana below are untested. docs/monitoring.md explains the metrics.
name: questdb-sf

services:
  questdb:
    image: ${QUESTDB_IMAGE:-questdb-sf/testserver:0.13.0}
    ports: ["127.0.0.1:9000:9000"]
    volumes: ["questdb:/var/lib/questdb"]

  spark:
    image: ${SPARK_IMAGE:-apache/spark:4.0.1}
    command: [/opt/spark/bin/spark-submit, --properties-file, /app/spark.conf, --jars, /jars/questdb-sf-bundle-0.13.0.jar, /app/stream.py]
    working_dir: /opt/spark/work-dir
    environment:
      QUESTDB_ADDR: questdb:9000
    ports: ["127.0.0.1:4040:4040"]
    volumes:
      - ./compose:/app:ro
      - ../../jvm/bundle/build/libs:/jars:ro
      # The checkpoint and the slots must outlive the container.
      - spark:/opt/spark/work-dir

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.54.1}
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus-alerts.yml:/etc/prometheus/alerts.yml:ro

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.2.0}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/questdb-sf.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./compose/grafana-datasource.yml:/etc/grafana/provisioning/datasources/prometheus.yml:ro
      - ./compose/grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/questdb-sf.yml:ro
      - ./grafana-dashboard.json:/etc/grafana/dashboards/questdb-sf.json:ro

volumes:
  questdb:
  spark:

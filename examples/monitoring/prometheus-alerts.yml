# Alerts for the Spark sink of QuestDB. docs/monitoring.md says how Prometheus gets these metrics and what to do.
#
# The names contain "spark" because of spark.metrics.namespace=spark. Counters end in _Count, gauges in _Value.
# Counters start again at 0 with the driver, which rate() and increase() allow for.
groups:
  - name: questdb-sf
    rules:
      - alert: QuestdbSfRowsDoNotArrive
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_oldest_unacked_millis_Value / 1000 > 300
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Rows of {{ $labels.instance }} have not reached QuestDB for {{ $value | humanizeDuration }}.
          description: >-
            The oldest frame has waited for more than 5 minutes for an acknowledgement. No server is connected, the
            server rejects frames or does not answer, or Spark has removed the executor whose slot holds the frame.
            Set the limit to the delay that your data tolerates.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfWriteFailed
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_health_code_Value >= 10
        labels:
          severity: page
        annotations:
          summary: A write of {{ $labels.instance }} has {{ if eq $value 10.0 }}lost committed rows{{ else }}failed{{ end }}.
          description: >-
            Its health is lost or failed, and waiting does not help. The tab QuestDB in Spark's UI has the cause and
            what to do, and so has the driver's log.
          runbook: docs/monitoring.md#alerts

      # The first half needs the name of your scrape job, and also covers a driver that has never reported.
      # The second half covers any driver that has reported, even after service discovery has removed it.
      - alert: QuestdbSfJobGone
        expr: max by (job, instance) (up{job="spark-questdb"} == 0) or max by (job, instance) (max_over_time(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_health_code_Value[1d])) unless on (job, instance) metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_health_code_Value
        for: 1m
        labels:
          severity: page
        annotations:
          summary: The Spark application at {{ $labels.instance }} does not report.
          description: >-
            Its driver has ended or cannot be reached, so no other alert can fire for it. The end of the driver's log
            has the cause.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfWriteUnhealthy
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_health_code_Value > 1
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Writes of {{ $labels.instance }} have needed attention for 5 minutes.
          description: >-
            Some rows do not arrive, and the worst write has health_code {{ $value }}. The tab QuestDB in Spark's UI has
            the cause and what to do, and so has the driver's log.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfServerErrors
        expr: increase(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_server_errors_Count[5m]) > 0
        labels:
          severity: ticket
        annotations:
          summary: QuestDB rejects frames of {{ $labels.instance }}.
          description: >-
            Frames were rejected in the last 5 minutes. The driver's log has the server's text and the table. A rejection
            that may pass is sent again; any other ends the query or, with a policy "drop", sets the frame aside.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfRowsDropped
        expr: increase(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_rows_dropped_Count[15m]) > 0
        labels:
          severity: ticket
        annotations:
          summary: Rows of {{ $labels.instance }} go to dead_letter_dir instead of their table.
          description: >-
            About {{ $value | humanize }} rows in the last 15 minutes. They are kept in dead_letter_dir and are in no
            table until somebody writes them again. Rows that a TTL has discarded count too, and may have no copy.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfFailedSlots
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_failed_slots_Value > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} slots of {{ $labels.instance }} were given up."
          description: >-
            The rows in these slots are committed in Spark and are not sent until somebody repairs the cause.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfStrandedSlots
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_stranded_slots_Value > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} slots of {{ $labels.instance }} are stranded."
          description: >-
            They hold rows of an earlier checkpoint, of another sender_id or for another server. No executor sends them.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfSuspendedTable
        expr: max_over_time(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_suspended_tables_Value[10m]) > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} tables that {{ $labels.instance }} writes to are suspended."
          description: >-
            QuestDB acknowledges their rows and shows none of them until ALTER TABLE ... RESUME WAL. The sink looks only
            while it is connected, so this alert goes 10 minutes after the last look that found one.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfInvisibleRows
        expr: metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_invisible_rows_Value > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} rows of {{ $labels.instance }} are acknowledged but not visible."
          description: >-
            QuestDB has been behind with a table's write-ahead log for five minutes. No row is lost, but queries miss the
            newest ones. wal_tables() shows the table.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfBackpressure
        expr: increase(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_backpressure_stalls_Count[5m]) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: Tasks of {{ $labels.instance }} have waited for room for 10 minutes.
          description: >-
            sf_max_total_bytes fills up again and again. Nothing is lost, and the stream runs at the speed of QuestDB.
          runbook: docs/monitoring.md#alerts

      - alert: QuestdbSfReconnects
        expr: increase(metrics_spark_driver_plugin_org_questdbsf_spark_SfPlugin_reconnects_succeeded_Count[5m]) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: Connections of {{ $labels.instance }} to QuestDB are lost and made again, for 15 minutes now.
          description: >-
            Each new connection sends again what was not acknowledged, so a table without keys gets rows twice.
          runbook: docs/monitoring.md#alerts

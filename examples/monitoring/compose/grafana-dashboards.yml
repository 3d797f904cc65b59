# The home dashboard must be provisioned too. Otherwise Grafana does not list it, and warns "Invalid dashboard UID".
apiVersion: 1
providers:
  - name: questdb-sf
    type: file
    options:
      path: /etc/grafana/dashboards

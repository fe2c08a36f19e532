title: Alertmanager
purpose: sends notifications for the alerts of Prometheus
tested: [0.28.1, 0.33.1]
units: [prometheus-alertmanager, alertmanager]
programs: [alertmanager, prometheus-alertmanager]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  - { id: ready, kind: http, port: 9093, path: /-/ready }
  # It stays "ready" after a reload that failed.
  - id: configuration
    kind: http
    port: 9093
    path: /metrics
    fields:
      - name: alertmanager_config_last_reload_successful
        role: status
        equals: '1'
        message: runs with its old configuration, as a reload failed
        # A restart would fail.
        remedy: fix its configuration (amtool check-config), then reload it
  - id: members
    kind: http
    port: 9093
    path: /api/v2/status
    fields: [{ name: '$.cluster.peers[*].address', role: members }]
impact:
  - severity: lost
    text: Nobody is told of alerts

title: Prometheus
purpose: collects metrics and raises alerts
tested: [2.34.0, 2.42.0, 3.5.3]
units: [prometheus]
onlyScratchFiles: true
start: 10s
isMonitor: true
checks:
  - { id: ready, kind: http, port: 9090, path: /-/ready }
  # It stays "ready" after a reload that failed, and on a full disk.
  - id: configuration
    kind: http
    port: 9090
    path: /metrics
    fields:
      - name: prometheus_config_last_reload_successful
        role: status
        equals: '1'
        message: runs with its old configuration, as a reload failed
        # A restart would fail.
        remedy: fix its configuration (promtool check config), then reload it
  # Its counters of failed writes stay up when the disk has room again.
  - id: samples
    kind: http
    port: 9090
    path: /api/v1/query?query=absent(up)
    json: true
    fields: [{ name: '$.data.result[0].value[1]', role: fault, message: has stored no samples for minutes }]
impact:
  - severity: lost
    text: No metrics are collected, and no alerts are sent

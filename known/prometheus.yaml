title: Prometheus
purpose: collects metrics and raises alerts
units: [prometheus]
start: 10s
observes: true
checks:
  - { id: ready, kind: http, port: 9090, path: /-/ready }
impact:
  - severity: lost
    text: No metrics are collected, and no alerts are sent

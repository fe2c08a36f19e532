title: Alertmanager
purpose: sends the alerts of Prometheus to people
units: [prometheus-alertmanager, alertmanager]
programs: [alertmanager, prometheus-alertmanager]
start: 2s
checks:
  - { id: ready, kind: http, port: 9093, path: /-/ready }
impact:
  - severity: lost
    text: Nobody is told of alerts

title: Node exporter
purpose: reports the metrics of its node
units: [prometheus-node-exporter, node_exporter, node-exporter]
start: 1s
observes: true
checks:
  # Not /metrics: each request for them makes the exporter measure everything.
  - { id: page, kind: http, port: 9100 }
impact:
  - severity: lost
    text: The metrics of the nodes are missing

title: Node exporter
purpose: reports the metrics of its node
tested: [1.5.0, 1.9.0]
units: [prometheus-node-exporter, node_exporter, node-exporter]
onlyScratchFiles: true
start: 1s
interchangeable: true
isMonitor: true
checks:
  # Not /metrics: each request for them makes the exporter measure everything.
  - { id: page, kind: http, port: 9100 }
limitations: whether its metrics can be read; only its front page is requested
impact:
  - severity: lost
    text: The metrics of the nodes are missing

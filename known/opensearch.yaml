title: OpenSearch
purpose: searches in the data of programs
units: [opensearch]
start: 30s
checks:
  - id: cluster
    kind: http
    port: 9200
    # Without "local", a node that has no cluster manager answers after 30 seconds.
    path: /_cluster/health?local=true
    # Red: some data are missing. Yellow: some have no second copy.
    fields: [{ name: status, role: status, oneOf: [green, yellow] }]
impact:
  - severity: lost
    text: Searches fail

title: OpenSearch
purpose: indexes and searches documents
tested: [3.5.0]
units: [opensearch]
onlyScratchFiles: true
start: 30s
checks:
  - id: cluster
    kind: http
    port: 9200
    # Without "local", a node that has no cluster manager answers after 30 seconds.
    path: /_cluster/health?local=true
    fields:
      # Yellow: some data have no second copy.
      - name: status
        role: status
        oneOf: [green, yellow]
        message: some of its data are missing
        causedByPeer: true
        remedy: find out why (GET /_cluster/allocation/explain)
      - { name: discovered_cluster_manager, role: fault, equals: 'false', message: has no cluster manager }
# A node whose peers have fallen silent stays green for a while. Its answer does not say whether it may vote.
quorum: {}
impact:
  - severity: lost
    text: Nothing can be indexed, and searches may fail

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
  - id: roles
    kind: http
    port: 9200
    path: /_nodes/_local/_none?filter_path=_nodes.successful,nodes.*.roles
    matches: '"roles"'
    fields:
      # Only a node that may become the cluster manager votes. For any other, this path finds the count of 1.
      - name: "$._nodes[?!$.nodes.*.roles[?@ == 'cluster_manager' || @ == 'master']]"
        role: member-role
        roles: { 1: non-voter }
# A node whose peers have fallen silent stays green for a while.
quorum: {}
beforeStop:
  path: /_cluster/health?local=true
  fields:
    - { name: status, role: status, equals: green }
    # No index has a replica.
    - { name: active_primary_shards, role: fault, atLeast: active_shards, unless: { active_shards: '0' } }
  message: some of its data may have no second copy
impact:
  - severity: lost
    text: Nothing can be indexed, and searches may fail

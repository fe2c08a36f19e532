title: etcd
purpose: keeps configuration and locks
tested: [3.4.23, 3.5.16]
units: [etcd]
programs: [etcd]
onlyScratchFiles: true
start: 5s
checks:
  - id: metrics
    kind: http
    port: 2379
    path: /metrics
    # The first that says something counts. A learner has a leader, too, and would look like a follower.
    fields:
      - { name: etcd_server_is_learner, role: member-role, roles: { 1: learner } }
      - { name: etcd_server_has_leader, role: member-role, roles: { 0: candidate } }
      - { name: etcd_server_is_leader, role: member-role, roles: { 0: follower, 1: leader } }
  # Only this one fails when the database is full.
  - id: health
    kind: http
    port: 2379
    path: /health
    fields:
      - name: health
        role: status
        equals: 'true'
        message: rejects writes
        rejectsClients: true
        # An alarm outlives a restart. Version 3.4 does not say here that it has one.
        remedy: if etcdctl alarm list says NOSPACE, compact, defrag, alarm disarm
      - name: reason
        role: fault
        equals: ALARM NOSPACE
        message: rejects writes (ALARM NOSPACE)
        rejectsClients: true
        remedy: etcdctl compact, defrag, alarm disarm
      # Every member says so, whichever has the wrong data.
      - name: $.reason
        role: fault
        equals: ALARM CORRUPT
        message: rejects writes (ALARM CORRUPT)
        rejectsClients: true
        remedy: replace the member whose data differ (etcdctl alarm list, endpoint hashkv)
  # Only this list has the members that are down, or on nodes that nobody watches.
  - id: members
    kind: http
    port: 2380
    path: /members
    fields:
      - { name: '$[?@.isLearner != true]', role: cluster-size }
      - { name: '$[*].peerURLs[0]', role: members }
quorum: {}
group: { port: 2380, path: /members, member: '"id":\d+' }
impact:
  - severity: lost
    text: Programs that keep their state in etcd stop or become read-only

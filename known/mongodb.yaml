title: MongoDB
purpose: stores JSON-like documents
tested: [8.0.23, 8.3.7]
units: [mongod, mongodb]
programs: [mongod]
onlyScratchFiles: true
start: 5s
checks:
  - id: state
    kind: mongodb
    port: 27017
    fields:
      - { name: state, role: status, oneOf: [primary, secondary, arbiter] }
      # So says a member that was removed from its set, and one that was never added to any.
      - { name: isreplicaset, role: member-role, roles: { true: removed } }
      - { name: primary, role: member-role, roles: { none: candidate } }
      - { name: isWritablePrimary, role: member-role, roles: { true: leader, false: follower } }
      - { name: voters, role: cluster-size }
      # An arbiter votes, but has no data.
      - { name: arbiterOnly, role: no-takeover, equals: 'true' }
# Without a majority no member is the primary, and all are read-only.
quorum: {}
# With the write concern w: 1, the primary alone acknowledges a write.
replication: async
group: { check: state, field: setName }
impact:
  - severity: lost
    text: Programs cannot read or write their database

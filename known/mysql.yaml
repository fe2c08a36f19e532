title: MySQL
purpose: stores relational data
tested: [9.6.0]
units: [mysql, mysqld]
programs: [mysqld]
start: 5s
checks:
  - id: state
    kind: mysql
    port: 3306
    fields:
      # Off while it gets its data from another member, too.
      - { name: wsrep_ready, role: status, equals: 'ON', otherwise: refuses all queries }
      - { name: wsrep_cluster_status, role: status, equals: Primary, otherwise: has no majority }
  - id: state
    kind: mysql
    port: 3306
    fields:
      - { name: role, role: raft, roles: { primary: leader, replica: follower, cut off: candidate } }
  # While it has too many connections, it does not say whether it belongs to a Galera cluster.
  - { id: state, kind: mysql, port: 3306 }
unanswered:
  state: its state is unknown without "create user plasmatop", which needs no password and no rights
# Only members of a Galera cluster have no role. Those that leave in order are no longer counted, so that the last
# one still works: whoever is healthy has the majority.
votesIf: { check: state, field: role, quorum: { votes: 1 } }
replication: async
unseen: whether a replica reaches its primary
impact:
  - severity: lost
    text: Programs cannot read or write their database

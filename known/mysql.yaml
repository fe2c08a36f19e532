title: MySQL
purpose: stores relational data
tested: [9.6.0]
units: [mysql, mysqld]
programs: [mysqld]
onlyScratchFiles: true
start: 5s
checks:
  - id: state
    kind: mysql
    port: 3306
    fields:
      # Off while it gets its data from another member, too.
      - { name: wsrep_ready, role: status, equals: 'ON', message: refuses all queries }
      - { name: wsrep_cluster_status, role: status, equals: Primary, message: has no majority }
  - id: state
    kind: mysql
    port: 3306
    fields:
      - { name: role, role: member-role, roles: { primary: leader, replica: follower, cut off: candidate } }
      # Each exists only with its plugin, which was renamed in 8.0.26.
      - { name: rpl_semi_sync_source_enabled, role: info, synchronous: true }
      - { name: rpl_semi_sync_master_enabled, role: info, synchronous: true }
  # While it has too many connections, it does not say whether it belongs to a Galera cluster.
  - { id: state, kind: mysql, port: 3306 }
blindSpots:
  state: >-
    its state is unknown, because its check cannot log in. Remedy: run "create user plasmatop", which needs no
    password and no rights; then run "plasmatop discover"
# Only members of a Galera cluster have no role. Those that leave in order are no longer counted, so that the last
# one still works: whoever is healthy has the majority.
votesIf: { check: state, field: role, quorum: { votes: 1 } }
replication: async
# Galera forms no cluster by itself once all members have left it.
bootstrap:
  onlyIf:
    field: wsrep_cluster_status
    peerPort: 4567
    # A server without Galera also logs a few lines about WSREP, but none of these.
    log: 'WSREP: (?:Recovered position|Flushing memory map|Shifting |view\(|Failed to establish connection|.{0,80}(?:gcomm|tcp://))'
  steps:
    - do: find the most advanced Galera member, to bootstrap it
      how: >-
        Galera is down on all members, so a plain start finds no cluster to join. Take the member with the highest seqno in
        /var/lib/mysql/grastate.dat, which has safe_to_bootstrap: 1. If a seqno is -1, stop all members and compare the
        positions that mysqld --wsrep-recover prints. A member that hangs in its start ignores the stop, and
        must then be killed.
    - do: start only that member with --wsrep-new-cluster
      how: >-
        Set safe_to_bootstrap: 1 in its grastate.dat first, if it is 0. Packages have a command for this start, such as
        galera_new_cluster or mysqld_bootstrap. The other members can be started as soon as this one
        runs. They lose any writes that it lacks.
limitations: whether a replica reaches its primary
impact:
  - severity: lost
    text: Programs cannot read or write their database

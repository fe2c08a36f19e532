title: MariaDB
purpose: keeps the data of programs
tested: [10.11.19, 11.8.9]
units: [mariadb]
programs: [mariadbd]
onlyScratchFiles: true
start: 5s
checks:
  - id: state
    kind: mariadb
    port: 3306
    # Under load, flow control holds up writes for moments.
    fall: 5
    # Of several faults, the last one counts.
    fields:
      # All members are Synced and ready meanwhile.
      - name: wsrep_flow_control_active
        role: fault
        equals: 'true'
        message: writes wait for another member
        rejectsClients: true
        causedByPeer: true
        remedy: find the member with wsrep_flow_control_requested
      - name: wsrep_flow_control_requested
        role: fault
        equals: 'true'
        message: all writes wait for it to apply them
        rejectsClients: true
        remedy: look for a lock or a slow disk (show processlist)
      # It stays ready.
      - name: wsrep_reject_queries
        role: fault
        oneOf: [ALL, ALL_KILL]
        message: is drained, and rejects all queries
        rejectsClients: true
        remedy: set global wsrep_reject_queries=NONE
      # Off while it gets its data from another member, too.
      - { name: wsrep_ready, role: status, equals: 'ON', message: refuses all queries }
      - { name: wsrep_cluster_status, role: status, equals: Primary, message: has no majority }
      # It runs on, outside the cluster.
      - name: wsrep_local_state_comment
        role: fault
        equals: Inconsistent
        message: was voted out, as its data differ
        remedy: save the rows that only it has, then restart it for a full copy
      - name: wsrep_on
        role: fault
        equals: 'OFF'
        message: keeps its writes to itself, as wsrep_on is off
        remedy: compare its data with the others, then set global wsrep_on=ON
  - id: state
    kind: mariadb
    port: 3306
    fields:
      - { name: role, role: member-role, roles: { primary: leader, replica: follower, cut off: candidate } }
      - { name: rpl_semi_sync_master_enabled, role: info, synchronous: true }
  # While it has too many connections, it does not say whether it belongs to a Galera cluster.
  - { id: state, kind: mariadb, port: 3306 }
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
        positions that galera_recovery prints. A member that hangs in its start ignores the stop, and must
        then be killed.
    - do: run galera_new_cluster on that member only
      how: >-
        Set safe_to_bootstrap: 1 in its grastate.dat first, if it is 0. The other members can be started as soon as this one
        runs. They lose any writes that it lacks.
impact:
  - severity: lost
    text: Programs cannot write to their database, and reads may fail

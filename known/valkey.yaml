title: Valkey
purpose: keeps sessions, queues and caches in memory
units: [valkey-server, valkey]
programs: [valkey-server]
start: 2s
checks:
  - id: state
    kind: line
    port: 6379
    fields:
      - { name: cluster_state, role: status, equals: ok, otherwise: its cluster is incomplete }
      - &loading { name: loading, role: status, equals: '0', otherwise: still loads its data }
      # After a snapshot that failed, it accepts no writes.
      - &snapshot
        name: rdb_last_bgsave_status
        role: status
        equals: ok
        otherwise: takes no changes, as its last snapshot failed
      - &log
        name: aof_last_write_status
        role: status
        equals: ok
        otherwise: takes no changes, as it cannot write its log
      # Only a replica has it.
      - &link { name: master_link_status, role: raft, roles: { down: candidate } }
      - &role { name: role, role: raft, roles: { master: leader, slave: follower } }
    send: [CLUSTER INFO, INFO persistence, INFO replication]
    # Without a cluster, this question would be counted as an error each time.
    matches: 'cluster_state:'
  - id: state
    kind: line
    port: 6379
    fields: [*loading, *snapshot, *log, *link, *role]
    send: [INFO persistence, INFO replication]
  - id: state
    kind: line
    port: 6379
    fields: [*loading, *snapshot, *log, *link, *role]
    # For a user that may do nothing else, and so needs no password. The server then accepts any.
    send: [AUTH plasmatop -, INFO persistence, INFO replication]
unanswered:
  state: >-
    its role, and whether it accepts writes, are unknown without "user plasmatop on nopass +info" in its
    configuration
impact:
  - severity: lost
    text: Programs lose their sessions, queues and caches

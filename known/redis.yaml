title: Redis
purpose: keeps sessions, queues and caches in memory
tested: [8.0.2, 8.8.0]
units: [redis-server, redis]
programs: [redis-server]
onlyScratchFiles: true
start: 2s
checks:
  - id: state
    kind: line
    port: 6379
    fields:
      - { name: cluster_state, role: status, equals: ok, message: its cluster is incomplete }
      - &loading { name: loading, role: status, equals: '0', message: still loads its data }
      # The answer to PING. A snapshot that failed stops the writes only with some settings.
      - &disk
        name: -MISCONF
        role: fault
        message: rejects writes, as it cannot save its data
        rejectsClients: true
        remedy: let it write its files again (its log says why)
      # The answer to every command while a script runs for more than 5 s.
      - &busy
        name: -BUSY
        role: fault
        message: rejects all commands, as a script keeps it busy
        rejectsClients: true
        remedy: wait for the script, or end it (SCRIPT KILL)
      # For so many ms it has been above maxmemory, whatever its policy. Version 6 does not tell. The number goes on
      # rising once the limit is removed.
      - &memory
        name: current_eviction_exceeded_time
        role: fault
        atLeast: 1000
        unless: { maxmemory: '0', role: slave }
        message: rejects writes, as it has reached maxmemory
        rejectsClients: true
        remedy: raise maxmemory, or delete keys
      - &limit { name: maxmemory, role: info }
      # Only there with min-replicas-to-write. INFO does not say how many that asks for.
      - &replicas
        name: min_slaves_good_slaves
        role: fault
        equals: '0'
        unless: { role: slave }
        message: rejects writes, as it has too few replicas
        rejectsClients: true
        remedy: bring back a replica, or lower min-replicas-to-write
        synchronous: true
      # Only Valkey tells it. Some systems run Valkey under the name of Redis.
      - &paused
        name: paused_actions
        role: fault
        equals: write
        unless: { role: slave }
        message: rejects writes, as its clients are paused
        rejectsClients: true
        remedy: wait, or end the pause (CLIENT UNPAUSE)
      # Each is there once a client has used the command to wait for replicas.
      - &wait { name: cmdstat_wait, role: info, synchronous: true }
      - &waitaof { name: cmdstat_waitaof, role: info, synchronous: true }
      # Only a replica has it.
      - &link { name: master_link_status, role: member-role, roles: { down: candidate } }
      - &role { name: role, role: member-role, roles: { master: leader, slave: follower } }
    send: [CLUSTER INFO, PING, INFO, INFO commandstats]
    # Without a cluster, this question would be counted as an error each time.
    matches: 'cluster_state:'
  - id: state
    kind: line
    port: 6379
    fields: &standalone
      - *loading
      - *disk
      - *busy
      - *memory
      - *limit
      - *replicas
      - *paused
      - *wait
      - *waitaof
      - *link
      - *role
      # A promoted replica keeps the id of its former primary as its second id.
      - { name: master_replid, role: replication-id }
      - { name: master_replid2, role: replication-id }
      # Replicas that follow each other report a working link, so only these show that they have no primary.
      - { name: master_host, role: primary-host }
      - { name: master_port, role: primary-port }
      - { name: connected_slaves, role: replicas }
    send: [PING, INFO, INFO commandstats]
  - id: state
    kind: line
    port: 6379
    fields: *standalone
    # For a user that may do nothing else, and so needs no password. The server then accepts any.
    send: [AUTH plasmatop -, PING, INFO, INFO commandstats]
    # The user may ask PING, too.
    matches: PONG|MISCONF|BUSY|LOADING|MASTERDOWN
blindSpots:
  state: >-
    its role, and whether it accepts writes, are unknown, because its check cannot log in. Remedy: add "user
    plasmatop on nopass +ping +info" to its configuration; then run "plasmatop discover"
# These lines need no login. The check reports the same faults only where they stop the writes.
logLines:
  faults:
    - kind: save
      has: Background saving (?:error|terminated by signal 9\b)|Can't save in background
      until: DB saved on disk
      # A failed save is repeated every 5 s, and the level warning hides the line of a success.
      lasts: 5m
      warning: true
      message: it cannot save its data
      impact: A restart would lose the new writes. By default, Redis also rejects writes.
      remedy: let Redis write its files again (its log says why it cannot)
    - kind: aof
      has: Error writing to the AOF file
      until: AOF write error looks solved
      lasts: 5m
      message: it cannot write its append-only file
      impact: Writes fail.
      remedy: let Redis write its files again, or free space on their disk
replication: async
impact:
  - severity: degraded
    text: Programs lose their sessions, queues and caches

title: Patroni
purpose: runs PostgreSQL with automatic failover
tested: [3.0.2, 4.0.7, 4.1.5]
units: [patroni]
programs: [patroni]
onlyScratchFiles: true
start: 10s
# It keeps its lock in one of these.
needs: [{ unit: etcd, guess: true }, { unit: consul, guess: true }, { unit: zookeeper, guess: true }]
checks:
  - id: role
    kind: http
    port: 8008
    path: /patroni
    # A planned switchover stops the old primary for some seconds.
    fall: 6
    fields:
      - { name: state, role: status, equals: running }
      # While it is paused, it starts nothing and promotes nobody. A primary goes on without its lock.
      - { name: $.role, role: info }
      - name: cluster_unlocked
        role: fault
        equals: 'true'
        unless: { pause: 'false', role: master, $.role: primary }
        message: is paused, so no replica takes over
        causedByPeer: true
        remedy: &resume end the pause (patronictl resume)
      - name: pause
        role: fault
        equals: 'true'
        unless: { state: running }
        message: is paused, and PostgreSQL does not run
        rejectsClients: true
        remedy: *resume
      - name: role
        role: member-role
        roles: { master: leader, primary: leader, standby_leader: leader, replica: follower }
      # A replica that receives nothing still calls itself a running replica.
      - { name: $.xlog.location, role: position }
      - { name: $.xlog.received_location, role: position }
      - { name: $.xlog.replayed_location, role: position }
      - { name: "$.replication[?@.state == 'streaming']", role: replicas }
      # This also covers a synchronous_standby_names that Patroni does not manage.
      - { name: "$.replication[?@.sync_state != 'async'].sync_state", role: info, synchronous: true }
      # A paused group replaces no member. A priority of 0 means the same as the tag before it.
      - { name: $.pause, role: no-takeover, equals: 'true' }
      - { name: $.tags.nosync, role: no-takeover, equals: 'true' }
      - { name: $.tags.sync_priority, role: no-takeover, equals: '0' }
      - { name: $.tags.nofailover, role: no-takeover, equals: 'true' }
      - { name: $.tags.failover_priority, role: no-takeover, equals: '0' }
  # Patroni 3.0 may go on to say "start failed" although its PostgreSQL is the working primary, or lead without one.
  - { id: clients, kind: postgresql, port: 5432, fall: 6 }
  - { id: clients, kind: tcp, port: 5432, fall: 6 }
# The members elect nobody: whoever holds the lock in etcd or Consul is the primary.
quorum: { votes: 1 }
# With synchronous_mode_strict, each commit waits for a replica.
votesIf:
  check: role
  path: /config
  field: "$[?(@ == true && $.synchronous_mode_strict == true) && ($.synchronous_mode == true || $.synchronous_mode == 'quorum')]"
  exists: true
  quorum: { votes: 2 }
blindSpots:
  clients: >-
    whether it accepts clients is unknown, so only its port is checked. Remedy: let pg_hba.conf ask the user
    plasmatop for a password; then run "plasmatop discover"
# The waits of PostgreSQL, as in postgresql.yaml. Patroni itself reports the roles and the replication.
titles:
  program: postgres
  primary: '^postgres: (?:\S+: )?walwriter$'
  positions:
    received: '^postgres: (?:\S+: )?walreceiver +streaming ([0-9A-F/]+)$'
    replaying: '^postgres: (?:\S+: )?startup +recovering ([0-9A-F]{24})$'
    sent: '^postgres: (?:\S+: )?walsender \S+ ([^\s(]+)\(\d+\) streaming ([0-9A-F/]+)$'
  faults:
    # PostgreSQL itself cancels the query after max_standby_streaming_delay, which is 30 s by default.
    - kind: replay-wait
      afterSeconds: 35
      has: '^postgres: (?:\S+: )?startup +recovering [0-9A-F]{24} waiting$'
      message: the replay on the replica waits for a query
      impact: Reads from the replica return old data.
      remedy: end the long query on the replica, or lower max_standby_streaming_delay
    - kind: sync-wait
      has: '[)\]] [A-Za-z ]{3,40} waiting for [0-9A-F/]+$'
      message: commits wait for a synchronous standby
      impact: Writes hang.
      remedy: see in pg_stat_replication which standby is missing or late
      causedByPeer: true
    - kind: lock-wait
      blocks: anybody
      has: &waiting '[)\]] ([A-Z][A-Z ]{2,40}) waiting$'
      with: '[)\]] (idle in transaction)$'
      message: &held 'a query ({match}) waits for a lock, probably held by process {pid} ({other})'
      impact: &hang Queries that need the locked rows or tables hang.
      remedy: &release find the holder of the lock with pg_blocking_pids(), and end its transaction
    - kind: lock-wait
      blocks: anybody
      has: *waiting
      with: '[)\]] (idle in transaction|[A-Z][A-Z ]{2,40})$'
      message: *held
      impact: *hang
      remedy: *release
    # Without an open transaction, a waiting SELECT wants an advisory lock, as the spare copy of a singleton job does.
    - kind: lock-wait
      blocks: anybody
      has: '[)\]] (?!SELECT)([A-Z][A-Z ]{2,40}) waiting$'
      message: 'a query ({match}) waits for a lock'
      impact: *hang
      remedy: *release
    - kind: lock-wait
      blocks: callers
      has: *waiting
      message: 'a query ({match}) waits for a lock'
      impact: *hang
      remedy: *release
    - kind: archive
      has: '^postgres: (?:\S+: )?archiver +failed on [0-9A-F]{24}'
      warning: true
      message: &unarchived it cannot archive its WAL
      impact: &noBackup No backup has the new writes, and the WAL fills the disk.
      remedy: &repairArchive repair archive_command or its destination (PostgreSQL's log says why it fails)
logLines:
  excludes: '\b(?:STATEMENT|DETAIL|QUERY|CONTEXT|ERROR): |\b(?:statement|execute \S+): '
  faults:
    # The archiver tries three times, once a minute. A command that is missing or killed ends the archiver instead.
    - kind: archive
      has: 'archiving write-ahead log file "[\w.]+" failed too many times|FATAL: +(?:\w{5}: )?archive command failed'
      # No line reports a success.
      untilTitle: '^postgres: (?:\S+: )?archiver +last was '
      lasts: 10m
      warning: true
      message: *unarchived
      impact: *noBackup
      remedy: *repairArchive
  replica:
    begins: entering standby mode
    restores: starting (?:archive|point-in-time) recovery|recovery stopping (?:before|after|at)
    follows: >-
      started streaming WAL from primary|terminating walreceiver|replication terminated by primary server|could
      not connect to the primary server
    streams: started streaming WAL from primary at ([0-9A-F/]+)
    upstream: 'could not connect to the primary server: connection to server at "(?:[^"]+" \()?([^")]+)'
    promoted: selected new timeline ID
    paused: recovery has paused|pausing at the end of recovery
    delay: parameter "recovery_min_apply_delay" (?:changed to "([1-9])?|removed from)
replication: async
group: { check: role, field: $.patroni.scope }
impact:
  - severity: lost
    text: Programs cannot write to their database
impactWithoutNeeds: PostgreSQL is read-only

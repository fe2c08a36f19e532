title: PostgreSQL
purpose: stores relational data
tested: ['18.6']
units: [postgresql, postgresql-13, postgresql-14, postgresql-15, postgresql-16, postgresql-17, postgresql-18]
programs: [postgres]
onlyScratchFiles: true
start: 5s
keepsOldConfiguration: true
checks:
  - { id: clients, kind: postgresql, port: 5432 }
  # Where the console may not log in, each question would write a line to its log.
  - { id: clients, kind: tcp, port: 5432 }
blindSpots:
  clients: >-
    whether it accepts clients is unknown, so only its port is checked. Remedy: let pg_hba.conf ask the user
    plasmatop for a password; then run "plasmatop discover"
limitations: a replica that lags within one WAL segment, which is usually 16 MiB
inspections:
  user: postgres
  check: clients
  replication:
    - psql
    - -XAtw
    - --port={port}
    - >-
      --command=select format('This is a primary. Connected replicas: %s.',
      (select count(*) from pg_stat_replication)) where not pg_is_in_recovery()
    - >-
      --command=select format('This is a replica. It %s. Its newest transaction is %s.',
      coalesce((select format('is %s from %s', status, sender_host) from pg_stat_wal_receiver), 'receives nothing'),
      coalesce(round(extract(epoch from now() - pg_last_xact_replay_timestamp())::numeric, 1) || ' s old', 'not known'))
      where pg_is_in_recovery()
    - >-
      --command=select format('Replica %s: %s, %s, %s behind, lag %s',
      coalesce(host(client_addr), 'on this node'), state, sync_state,
      pg_size_pretty(case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - replay_lsn),
      coalesce(round(extract(epoch from replay_lag)::numeric, 3) || ' s', 'not measured'))
      from pg_stat_replication
    - >-
      --command=select format('Slot %s: %s, keeps %s of WAL', slot_name, case when active then 'in use' else 'unused' end,
      pg_size_pretty(coalesce(
      case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - restart_lsn, 0)))
      from pg_replication_slots
  queries:
    - psql
    - -XAtw
    - --port={port}
    - >-
      --command=select format('Connections: %s of %s. Open transactions: %s.',
      count(*), current_setting('max_connections'), count(xact_start))
      from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()
    - >-
      --command=select format('%s  pid %s  %s@%s  %s%s  %s', (now() - xact_start)::interval(0), pid,
      usename, datname, state, ', blocked by pid ' || nullif(array_to_string(pg_blocking_pids(pid), ', '), ''),
      left(regexp_replace(query, '\s+', ' ', 'g'), 300))
      from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()
      and xact_start < now() order by xact_start limit 30
# With update_process_title=off, a replica has no role and nothing is a fault.
titles:
  program: postgres
  roles:
    - { role: leader, has: '^postgres: (?:\S+: )?(?:walwriter|wal writer process)$' }
    - { role: follower, has: &streaming '^postgres: (?:\S+: )?walreceiver +streaming [0-9A-F/]+$' }
    - { role: candidate, has: &recovering '^postgres: (?:\S+: )?startup +(?:recovering|waiting for) [0-9A-F]{24}(?: waiting)?$' }
  archive:
    written: '^postgres: (?:\S+: )?archiver +(?:last was|archiving) ([0-9A-F]{24})'
    awaited: '^postgres: (?:\S+: )?startup +waiting for ([0-9A-F]{24})$'
  positions:
    received: '^postgres: (?:\S+: )?walreceiver +streaming ([0-9A-F/]+)$'
    replaying: '^postgres: (?:\S+: )?startup +recovering ([0-9A-F]{24})$'
    sent: '^postgres: (?:\S+: )?walsender \S+ ([^\s(]+)\(\d+\) streaming ([0-9A-F/]+)$'
  faults:
    - kind: no-wal
      has: '^postgres: (?:\S+: )?startup +waiting for [0-9A-F]{24}$'
      excludes: *streaming
      message: the replica does not stream, and waits for its next WAL segment
      impact: Unless an archive supplies that segment, reads from the replica return old data.
      remedy: read in PostgreSQL's log why the replica can neither stream nor restore
      causedByPeer: true
    - kind: no-wal
      has: *recovering
      excludes: *streaming
      message: the replica receives no WAL from a primary
      impact: The replica misses all new writes, so reads from it return old data.
      remedy: read in PostgreSQL's log why the replica cannot stream
      causedByPeer: true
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
      remedy: bring back the replica, or change synchronous_standby_names
      causedByPeer: true
    # A client chooses the names in its title, so these patterns begin after its address and reach to the end.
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
impact:
  - severity: lost
    text: Programs cannot read or write their database

title: ZooKeeper
purpose: keeps configuration and locks
units: [zookeeper]
start: 5s
checks:
  - id: state
    kind: http
    port: 8080
    path: /commands/srvr
    fields:
      - name: $.server_stats.server_state
        role: raft
        roles: &roles { leader: leader, follower: follower, observer: observer, standalone: leader }
      # Without a quorum, the status is 200, too.
      - name: error
        role: raft
        roles: { This ZooKeeper instance is not currently serving requests: candidate }
  # Debian's package has no web server.
  - id: state
    kind: line
    port: 2181
    send: srvr
    fields:
      - { name: Mode, role: raft, roles: *roles }
      - { name: This ZooKeeper instance, role: raft, roles: { is not currently serving requests: candidate } }
quorum: {}
group:
  port: 8080
  path: /commands/voting_view
  # Members may list themselves as 0.0.0.0 or localhost, as those of any other group do.
  member: '"server_addresses"\s*:\s*\[\s*"(?!(?:0\.0\.0\.0|127\.0\.0\.1|localhost|\[?[0:]*:[01]?\]?):\d)[^"]+"'
impact:
  - severity: lost
    text: Programs that keep their state in ZooKeeper stop

title: ZooKeeper
purpose: keeps configuration and locks
tested: [3.8.0, 3.9.3, 3.9.6]
units: [zookeeper]
start: 5s
checks:
  - id: state
    kind: http
    port: 8080
    path: /commands/srvr
    fields:
      - name: $.server_stats.server_state
        role: member-role
        roles: &roles
          { leader: leader, follower: follower, observer: observer, standalone: leader, read-only: inactive }
      - name: read_only
        role: fault
        equals: 'true'
        message: &cut is cut off from a majority, and serves only reads
        remedy: &path check the network between the members
      # Without a quorum, the status is 200, too.
      - name: error
        role: member-role
        roles: { This ZooKeeper instance is not currently serving requests: candidate }
  # Debian's package has no web server.
  - id: state
    kind: line
    port: 2181
    send: srvr
    fields:
      - { name: Mode, role: member-role, roles: *roles }
      - { name: READ-ONLY, role: fault, message: *cut, remedy: *path }
      - { name: This ZooKeeper instance, role: member-role, roles: { is not currently serving requests: candidate } }
quorum: {}
group:
  port: 8080
  path: /commands/voting_view
  # Members may list themselves as 0.0.0.0 or localhost, as those of any other group do.
  member: '"server_addresses"\s*:\s*\[\s*"(?!(?:0\.0\.0\.0|127\.0\.0\.1|localhost|\[?[0:]*:[01]?\]?):\d)[^"]+"'
impact:
  - severity: lost
    text: Programs that keep their state in ZooKeeper stop

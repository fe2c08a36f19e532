title: Nomad
purpose: schedules workloads on the nodes
tested: [1.11.3]
units: [nomad]
programs: [nomad]
start: 10s
checks:
  - id: health
    kind: http
    port: 4646
    path: /v1/agent/health
    json: true
    fields:
      # Most nodes run an agent that is no server, and has no vote.
      - { name: '$[?!$.server].ok', role: member-role, roles: { true: non-voter, false: non-voter } }
  # The servers that vote, including those on nodes that nobody watches. With "stale", it needs no leader.
  - id: peers
    kind: http
    port: 4646
    path: /v1/status/peers?stale
    fields: [{ name: '$[*]', role: cluster-size }]
  # With access control, only this one needs a token.
  - id: agent
    kind: http
    port: 4646
    path: /v1/agent/self
    fields:
      - { name: $.config.Server.Enabled, role: member-role, roles: { false: non-voter } }
      - name: $.stats.raft.state
        role: member-role
        roles: { Leader: leader, Follower: follower, Candidate: candidate }
      - { name: $.stats.raft.latest_configuration, role: members }
quorum: {}
group: { check: agent, field: $.config.Region }
impact:
  - severity: lost
    text: Programs keep running, but none can be started or moved

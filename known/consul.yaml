title: Consul
purpose: provides service discovery and a key-value store
tested: [1.7.3]
units: [consul]
start: 10s
isMonitor: true
checks:
  - id: agent
    kind: http
    port: 8500
    path: /v1/agent/self
    fields:
      # Most nodes run an agent that is no server, and has no vote.
      - { name: $.Config.Server, role: member-role, roles: { false: non-voter } }
      - name: $.Stats.raft.state
        role: member-role
        roles: { Leader: leader, Follower: follower, Candidate: candidate }
quorum: {}
group: { check: agent, field: $.Config.Datacenter }
impact:
  - severity: lost
    text: Programs do not find each other, and cannot read their configuration

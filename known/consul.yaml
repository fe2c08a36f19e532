title: Consul
purpose: provides service discovery and a key-value store
tested: [1.7.3]
units: [consul]
onlyScratchFiles: true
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
      - name: $.Stats.consul.known_servers
        role: fault
        equals: '0'
        message: knows no server
        causedByPeer: true
        remedy: check its retry_join, and its log for a refused join
      # A server that has joined nobody calls itself a follower.
      - { name: $.Stats.consul.leader_addr, role: member-role, roles: { '': candidate } }
      - name: $.Stats.raft.state
        role: member-role
        roles: { Leader: leader, Follower: follower, Candidate: candidate }
      - { name: $.Stats.raft.latest_configuration, role: members }
quorum: {}
group: { check: agent, field: $.Config.Datacenter }
impact:
  - severity: lost
    text: Programs do not find each other, and cannot read their configuration

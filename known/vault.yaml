title: Vault
purpose: keeps passwords, keys and certificates
tested: [2.0.1]
units: [vault, openbao]
onlyScratchFiles: true
start: 5s
checks:
  - id: health
    kind: http
    port: 8200
    path: /v1/sys/health
    status: [200, 429] # 429 is a healthy standby
    fields:
      - name: sealed
        role: status
        equals: 'false'
        message: is sealed
        remedy: unseal it (vault operator unseal)
      - name: initialized
        role: status
        equals: 'true'
        message: is not initialised
        remedy: join it to its group or initialise it, then unseal it
      - { name: removed_from_cluster, role: member-role, roles: { true: removed } }
      # A sealed one calls itself a standby, too.
      - { name: $.sealed, role: member-role, roles: { true: inactive } }
      - { name: ha_connection_healthy, role: member-role, roles: { false: candidate } }
      - { name: standby, role: member-role, roles: { false: leader, true: follower } }
      - { name: cluster_id, role: cluster-id }
# With its data in Consul or a database, one member is enough.
quorum: { votes: 1 }
replication: sync
votesIf: { check: health, path: /v1/sys/seal-status, field: storage_type, equals: raft, quorum: {} }
group: { check: health, field: cluster_name }
impact:
  - severity: lost
    text: Programs cannot get their passwords and keys

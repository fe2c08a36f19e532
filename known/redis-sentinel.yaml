title: Redis Sentinel
purpose: promotes a replica when the Redis primary fails
tested: [8.0.2, 8.8.0]
units: [redis-sentinel, valkey-sentinel]
onlyScratchFiles: true
start: 2s
checks:
  - id: sentinels
    kind: line
    port: 26379
    send: INFO sentinel
    # After its clock has jumped, a Sentinel only looks on for 30 seconds.
    fields: [{ name: sentinel_tilt, role: status, equals: '0', message: decides nothing for now }]
# A majority of all Sentinels must agree before a replica takes over.
quorum: {}
impact:
  - severity: lost
    text: If the primary Redis fails, no replica takes over

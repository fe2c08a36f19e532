title: SeaweedFS master
purpose: tracks which volume server holds which data
tested: ['4.18']
units: [seaweedfs-master, weed-master, seaweedfs]
start: 10s
checks:
  # Not /cluster/status, which answers 200 without a leader, too.
  - { id: leader, kind: http, port: 9333, path: /cluster/healthz }
  # Without a leader, the first one may hang. This one tells that from a master that hangs itself.
  - { id: page, kind: http, port: 9333, path: /ui/index.html }
quorum: {}
impact:
  - severity: lost
    text: No file can be written or found

title: Memcached
purpose: caches data in memory
tested: [1.6.18]
units: [memcached]
programs: [memcached]
onlyScratchFiles: true
start: 1s
checks:
  # Once all its connections are taken, its port still accepts more, and each is told an error.
  - { id: clients, kind: line, port: 11211, send: version, matches: ^VERSION }
impact:
  - severity: degraded
    text: Programs work without their cache, and are slower

title: GlusterFS
purpose: manages shared volumes
tested: ['11.1']
units: [glusterd]
start: 5s
checks:
  # Asked in its own protocol, it tells only that it runs.
  - { id: clients, kind: tcp, port: 24007 }
impact:
  - severity: lost
    text: Mounted volumes keep working, but no others can be mounted

title: OVN southbound database
purpose: stores the flows that OVN's controllers install on their hosts
units: [ovn-ovsdb-server-sb]
onlyScratchFiles: true
start: 2s
checks:
  # ovsdb-server logs two warnings for each request that is not JSON-RPC, so it must get no HTTP.
  - { id: clients, kind: tcp, port: 6642 }

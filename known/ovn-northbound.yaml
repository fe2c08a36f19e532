title: OVN northbound database
purpose: stores the logical networks that a cloud has asked OVN for
units: [ovn-ovsdb-server-nb]
onlyScratchFiles: true
start: 2s
checks:
  # ovsdb-server logs two warnings for each request that is not JSON-RPC, so it must get no HTTP.
  - { id: clients, kind: tcp, port: 6641 }

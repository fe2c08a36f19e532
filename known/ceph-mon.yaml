title: Ceph monitor
purpose: maintains the map of a Ceph cluster
units: [ceph-mon]
onlyScratchFiles: true
start: 5s
checks:
  # Only a password tells more. The metrics of Ceph's manager go on to show a quorum that is lost.
  - { id: clients, kind: tcp, port: 6789 }
# Most of them must agree on the state of the cluster before anything else works.
quorum: {}
impact:
  - severity: lost
    text: Reads and writes of Ceph storage hang

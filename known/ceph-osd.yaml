title: Ceph OSD
purpose: stores the data of Ceph on one disk
units: [ceph-osd]
onlyScratchFiles: true
start: 10s
# Its ports may be others after each start.
checks: []
impact:
  - severity: lost
    text: Reads and writes of Ceph storage hang

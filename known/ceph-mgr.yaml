title: Ceph manager
purpose: collects the metrics of a Ceph cluster, and runs its modules
units: [ceph-mgr]
onlyScratchFiles: true
# Only the active manager listens. It takes the next free ports of the range that the OSDs use too.
checks: []

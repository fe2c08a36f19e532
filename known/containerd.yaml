title: containerd
purpose: runs containers
units: [containerd]
start: 2s
interchangeable: true
# It listens on a socket in the file system, for root only.
checks: []
impact:
  - severity: lost
    text: Containers keep running, but none can be started

title: libvirt
purpose: manages virtual machines
units: [libvirtd, virtqemud]
start: 2s
# It listens on sockets in the file system only.
checks: []
impact:
  - severity: lost
    text: Virtual machines keep running, but cannot be started or changed

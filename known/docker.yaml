title: Docker
purpose: runs containers
units: [docker]
start: 5s
# It listens on a socket in the file system, for root and the group docker only.
checks: []
impact:
  - severity: lost
    text: Containers stop, and none can be started

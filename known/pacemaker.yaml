title: Pacemaker
purpose: keeps each of its services on a node that works
tested: [3.0.0]
units: [pacemaker]
start: 5s
needs: [{ unit: corosync, sameNode: true }]
# It tells its state only to root and to the group haclient.
checks: []
impact:
  - severity: lost
    text: The services that Pacemaker manages stop

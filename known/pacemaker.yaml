title: Pacemaker
purpose: starts cluster resources and moves them between nodes
tested: [3.0.0]
units: [pacemaker]
start: 5s
needs: [{ unit: corosync, sameNode: true }]
# It tells its state only to root and to the group haclient.
checks: []
impact:
  - severity: lost
    text: The services that Pacemaker manages stop

title: Corosync
purpose: provides membership and quorum for Pacemaker
tested: [3.1.9]
units: [corosync]
start: 2s
# It tells its quorum only to root. Where ha_cluster_exporter runs, that one tells it.
checks: []
impact:
  - severity: lost
    text: Pacemaker stops, and so do the services that it manages

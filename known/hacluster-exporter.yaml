title: Exporter of Pacemaker
purpose: reports the metrics of Pacemaker and Corosync
tested: [1.3.1, 1.4.0]
units: [ha_cluster_exporter, prometheus-ha_cluster_exporter]
programs: [ha_cluster_exporter]
onlyScratchFiles: true
start: 1s
interchangeable: true
isMonitor: true
needs: [{ unit: corosync, sameNode: true, guess: true }]
checks:
  - id: quorum
    kind: http
    port: 9664
    path: /metrics
    fields:
      - name: ha_cluster_scrape_success{collector="corosync"}
        role: fault
        equals: '0'
        message: Corosync does not answer it
        remedy: look at Corosync (corosync-quorumtool)
      # Without a majority, Pacemaker stops its services on this node.
      - { name: ha_cluster_corosync_quorate, role: status, equals: '1', message: Corosync has no majority }
impact:
  - severity: lost
    text: The metrics of Pacemaker are missing

title: Corosync
purpose: provides membership and quorum for Pacemaker
tested: [3.1.9]
units: [corosync]
onlyScratchFiles: true
start: 2s
checks:
  # Its tools answer only root, but it logs each change of its members and of its quorum.
  - id: quorum
    kind: command
    run:
      - bash
      - -c
      # The script is split, because the length of an argument is limited.
      - eval "$*"
      - corosync
      - >-
        journalctl -q -b -o cat -n 5000 -u corosync.service 2>/dev/null | awk '/Cluster Engine .* starting up/ { state = "no"; n = 0 }
        /within the non-primary/ { state = "no" } /within the primary/ { state = "yes" } /QUORUM. Members/ { n = NF - 2 }
      - >-
        /local addr: / { split($0, words, /local addr: |,/); address = "; its own address is " words[2] }
        END { if (state == "") { print "its journal does not show its quorum"; exit 126 }; print "quorate: " state;
        print "members: it sees " n " member" (n == 1 ? "" : "s") address }'
    fields:
      - { name: quorate, role: status, equals: 'yes', message: has no quorum, causedByPeer: true }
      - { name: members, role: reason }
    interval: 5s
blindSpots:
  quorum: >-
    its quorum is unknown, because the last change of its members cannot be read in the journal. Remedy: let the ssh
    account read the journal, or run ha_cluster_exporter
impact:
  - severity: lost
    text: Pacemaker stops, and so do the services that it manages

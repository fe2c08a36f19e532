title: chrony
purpose: synchronises the clock with NTP servers
tested: [4.6.1]
units: [chrony, chronyd]
programs: [chronyd]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # "chronyc tracking" goes on to say "Normal" after the last server is lost. The fifth column of the sources has one
  # bit for each of the last eight requests that was answered. A chronyd without sources, such as a local server, passes.
  - id: sources
    kind: command
    run:
      - bash
      - -c
      - >-
        set -o pipefail; chronyc -n sources | awk '/^[=#^][-*+?x~] / { if ($5 > 0) up = 1; else silent = silent " " $2 }
        /^506/; END { print "answering: " (up || !silent ? "yes" : "no"); print "silent:" silent }'
    fails: ^506
    fields:
      - name: answering
        role: status
        equals: 'yes'
        message: no time server answers
        remedy: check its servers, and whether UDP port 123 reaches them
      - { name: silent, role: reason }
    interval: 30s
blindSpots:
  sources: >-
    it does not answer chronyc. Remedy: remove "cmdport 0" from its configuration
limitations: a time server whose name is not resolved; a wrong clock is found by comparing the nodes
impact:
  - { severity: degraded, text: Clocks drift apart }

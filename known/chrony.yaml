title: chrony
purpose: synchronises the clock with NTP servers
tested: [4.6.1]
units: [chrony, chronyd]
programs: [chronyd]
start: 2s
interchangeable: true
checks:
  # It passes before the first synchronisation, too. A wrong clock shows when the nodes are compared.
  - { id: tracking, kind: command, run: [chronyc, -n, tracking], interval: 1m }
blindSpots:
  tracking: >-
    it does not answer chronyc. Remedy: remove "cmdport 0" from its configuration
limitations: whether it reaches its NTP servers; a wrong clock is found by comparing the nodes
impact:
  - { severity: degraded, text: Clocks drift apart }

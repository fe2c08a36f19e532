title: Keepalived
purpose: moves an address to a node that works
units: [keepalived]
start: 2s
# It has no port. Who has the address, only its log tells.
checks: []
impact:
  - severity: lost
    text: If a node fails, no other takes over its address

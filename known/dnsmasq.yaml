title: dnsmasq
purpose: answers DNS queries and gives out addresses
units: [dnsmasq]
start: 1s
checks:
  # It knows this name without asking anybody, unless its configuration says otherwise.
  - { id: dns, kind: dns, port: 53, query: localhost, address: 127.0.0.1 }
  - { id: dns, kind: tcp, port: 53 }
unanswered:
  dns: its port is only connected to, as it did not give the expected answer
impact:
  - severity: lost
    text: Hosts cannot look up names or get an address

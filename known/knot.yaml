title: Knot DNS
purpose: answers DNS queries about its domains
units: [knot]
start: 2s
checks:
  # It knows only its own domains. Nobody knows their names here, so that a refusal has to show that it works.
  - { id: dns, kind: dns, port: 53, query: localhost, rcode: REFUSED }
  - { id: dns, kind: tcp, port: 53 }
unanswered:
  dns: its port is only connected to, as it did not give the expected answer
impact:
  - severity: lost
    text: The names of its domains cannot be looked up

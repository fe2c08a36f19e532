title: Knot DNS
purpose: answers DNS queries about its domains
units: [knot]
start: 2s
checks:
  # It knows only its own domains. Nobody knows their names here, so that a refusal has to show that it works.
  - { id: dns, kind: dns, port: 53, query: localhost, rcode: REFUSED }
  - { id: dns, kind: tcp, port: 53 }
impact:
  - severity: lost
    text: The names of its domains cannot be looked up

title: Knot DNS
purpose: answers DNS queries for its own zones
tested: [3.4.6]
units: [knot]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # It knows only its own domains. Nobody knows their names here, so that a refusal has to show that it works.
  - { id: dns, kind: dns, port: 53, query: localhost, rcode: REFUSED }
  - { id: dns, kind: tcp, port: 53 }
  # This example is written into the topology as a comment, for the operator to fill in.
  - { id: name, kind: dns, port: 53, query: shop.example, address: 192.0.2.10 }
examples: [name]
blindSpots:
  name: >-
    no real name is asked, so whether its zones are loaded or have expired is unknown. Remedy: in the topology file,
    which "plasmatop discover" writes, enable the check "name" with one of your names, and delete this entry of
    "blindSpots"
  dns: >-
    only its port is checked, because it did not give the expected answer. Remedy: allow queries from the host that
    runs plasmatop
impact:
  - severity: lost
    text: The names of its domains cannot be looked up

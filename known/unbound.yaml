title: Unbound
purpose: resolves DNS names for other hosts
tested: [1.26.2]
units: [unbound]
onlyScratchFiles: true
start: 1s
interchangeable: true
checks:
  # It knows this name without asking anybody, unless its configuration says otherwise.
  - { id: dns, kind: dns, port: 53, query: localhost, address: 127.0.0.1 }
  - { id: dns, kind: tcp, port: 53 }
  # This example is written into the topology as a comment, for the operator to fill in.
  - { id: name, kind: dns, port: 53, query: shop.example, address: 192.0.2.10 }
examples: [name]
blindSpots:
  name: >-
    no real name is asked, so whether it reaches other servers is unknown. Remedy: in the topology file, which
    "plasmatop discover" writes, enable the check "name" with one of your names, and delete this entry of
    "blindSpots"
  dns: >-
    only its port is checked, because it did not give the expected answer. Remedy: allow queries from the host that
    runs plasmatop
impact:
  - severity: lost
    text: Hosts cannot look up names

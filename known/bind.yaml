title: BIND
purpose: answers DNS queries
tested: [9.20.30]
units: [named, bind9]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # It answers for this zone without asking anybody. On Debian 13, it would ask the root servers for localhost.
  - { id: dns, kind: dns, port: 53, query: plasmatop.127.in-addr.arpa, rcode: NXDOMAIN }
  - { id: dns, kind: tcp, port: 53 }
  # This example is written into the topology as a comment, for the operator to fill in.
  - { id: name, kind: dns, port: 53, query: shop.example, address: 192.0.2.10 }
examples: [name]
blindSpots:
  name: >-
    no real name is asked, so whether it has its zones and reaches other servers is unknown. Remedy: in the topology
    file, which "plasmatop discover" writes, enable the check "name" with one of your names, and delete this entry
    of "blindSpots"
  dns: >-
    only its port is checked, because it did not give the expected answer. Remedy: allow queries from the host that
    runs plasmatop
impact:
  - severity: lost
    text: Names cannot be looked up

title: NSD
purpose: answers DNS queries for its own zones
units: [nsd]
programs: [nsd]
onlyScratchFiles: true
start: 2s
interchangeable: true
# Its control port logs an error for each connection without a client certificate.
checks:
  # It refuses a name that is in none of its zones, which proves that it answers.
  - { id: dns, kind: dns, port: 53, query: localhost, rcode: REFUSED }
  - { id: dns, kind: tcp, port: 53 }

title: Postgrey
purpose: greylists senders for Postfix
units: [postgrey]
programs: [postgrey]
onlyScratchFiles: true
start: 2s
interchangeable: true
# It logs each line of a foreign protocol, and a real request would add an entry to its database.
checks:
  - { id: policy, kind: tcp, port: 10023 }

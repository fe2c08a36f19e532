title: CouchDB
purpose: keeps the data of programs
units: [couchdb]
start: 5s
checks:
  - { id: up, kind: http, port: 5984, path: /_up }
impact:
  - severity: lost
    text: Programs cannot read or write their database

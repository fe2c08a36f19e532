title: CouchDB
purpose: stores JSON documents
tested: [3.3.1]
units: [couchdb]
onlyScratchFiles: true
start: 5s
checks:
  - { id: up, kind: http, port: 5984, path: /_up }
impact:
  - severity: lost
    text: Programs cannot read or write their database

title: PostgreSQL
purpose: keeps the data of programs
units: [postgresql]
programs: [postgres]
start: 5s
checks:
  - { id: clients, kind: postgresql, port: 5432 }
  # Where the console may not log in, each question would write a line to its log.
  - { id: clients, kind: tcp, port: 5432 }
replication: async
impact:
  - severity: lost
    text: Programs cannot read or write their database

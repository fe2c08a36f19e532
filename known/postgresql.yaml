title: PostgreSQL
purpose: keeps the data of programs
tested: ['18.6']
units: [postgresql]
programs: [postgres]
start: 5s
checks:
  - { id: clients, kind: postgresql, port: 5432 }
  # Where the console may not log in, each question would write a line to its log.
  - { id: clients, kind: tcp, port: 5432 }
unanswered:
  clients: >-
    its port is only connected to, so whether it takes clients is unknown: let pg_hba.conf ask the user plasmatop
    for a password
replication: async
impact:
  - severity: lost
    text: Programs cannot read or write their database

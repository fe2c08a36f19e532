title: PgBouncer
purpose: pools connections to PostgreSQL
tested: [1.24.1]
units: [pgbouncer]
programs: [pgbouncer]
onlyScratchFiles: true
start: 1s
interchangeable: true
needs: [{ unit: postgresql, guess: true }, { unit: patroni, guess: true }]
checks:
  # A question before the login would write three lines to its log.
  - { id: clients, kind: tcp, port: 6432 }
impact:
  - severity: lost
    text: Programs cannot read or write their database
impactWithoutNeeds: Programs cannot read or write their database

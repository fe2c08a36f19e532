title: Garage
purpose: keeps files for programs
units: [garage]
programs: [garage]
start: 2s
checks:
  # It says 503 as soon as some writes fail, while all reads may work: that is a fault, but no refusal.
  - { id: health, kind: http, port: 3903, path: /health, status: [200, 503], matches: operational }
impact:
  - severity: lost
    text: Programs cannot read or write their files

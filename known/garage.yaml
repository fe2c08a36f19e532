title: Garage
purpose: keeps files for programs
units: [garage]
programs: [garage]
start: 2s
checks:
  - { id: health, kind: http, port: 3903, path: /health }
impact:
  - severity: lost
    text: Programs cannot read or write their files

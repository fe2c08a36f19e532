title: OpenLDAP
purpose: keeps accounts and groups
units: [slapd]
start: 2s
checks:
  - { id: ldap, kind: ldap, port: 389 }
  # Where only those who have logged in may ask.
  - { id: ldap, kind: tcp, port: 389 }
impact:
  - severity: lost
    text: Nobody can log in with an account of the directory

title: OpenLDAP
purpose: provides an LDAP directory
tested: [2.5.13, 2.6.10]
units: [slapd]
onlyScratchFiles: true
start: 2s
checks:
  - { id: ldap, kind: ldap, port: 389 }
  # Where only those who have logged in may ask.
  - { id: ldap, kind: tcp, port: 389 }
blindSpots:
  ldap: >-
    only its port is checked, because it did not give the expected answer. Remedy: let it listen for plain LDAP, for
    example on ldap://127.0.0.1
limitations: whether it accepts writes
impact:
  - severity: lost
    text: Nobody can log in with an account of the directory

title: SSSD
purpose: looks up user accounts in a directory service
tested: [2.10.1]
units: [sssd]
programs: [sssd]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # It answers for root by itself, with "not found". So this shows only that it does not hang, and asks no directory.
  - { id: lookup, kind: command, run: [getent, --service=sss, passwd, root], exit: [0, 2] }
limitations: whether it reaches its directory
impact:
  - { severity: lost, text: Accounts of the directory are unknown there, perNode: true }

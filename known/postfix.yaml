title: Postfix
purpose: sends and receives mail
tested: [3.10.13]
units: [postfix]
start: 2s
interchangeable: true
# None: it writes to the log of mail for each connection. Only its certificate is read, and rarely.
checks: []
impact:
  - severity: lost
    text: No mail is sent or received

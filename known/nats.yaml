title: NATS
purpose: passes messages between programs
units: [nats-server, nats]
start: 1s
checks:
  - id: health
    kind: http
    port: 8222
    path: /healthz
    fields: [{ name: status, role: status, equals: ok }]
unanswered:
  health: 'its health is unknown without "http: 8222" in its configuration'
impact:
  - severity: lost
    text: Programs cannot send each other messages

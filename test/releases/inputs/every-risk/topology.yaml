name: every-risk
services:
  - name: redis
    unit: redis-server.service
    drain: { run: [pool, out], undo: [pool, in] }
    checks:
      # Only some releases ship "INFO commandstats", and none ships "DBSIZE".
      - { id: state, kind: line, port: 6379, send: [PING, INFO, INFO commandstats, DBSIZE], text: PONG }
      - { id: queue, kind: command, run: [redis-cli, llen, mails] }
  - name: chrony
    unit: chrony.service
    checks:
      # Only some releases ship this command.
      - { id: tracking, kind: command, run: [chronyc, -n, tracking], interval: 1m }

# This configuration has every setting that needs trust, and is only trusted and loaded.
cluster: every-risk
topology: topology.yaml
nodes:
  - { name: node01, sshOptions: [Port=2222] }
ssh: { config: ssh_config, options: [User=ops] }
notify: { command: [./page, '--team', 'on call'] }
commands:
  - { name: kernel, key: V, run: [sh, -c, "echo 'kernel:' $(uname -r)"], changes: false }
users:
  - { name: Pages, check: { id: a, kind: http, host: shop.example, port: 80 } }
  - { name: Carts, check: { id: b, kind: https, host: '2001:db8::1', port: 443, path: /cart, site: shop.example } }
  - { name: Names, check: { id: c, kind: dns, host: ns.example, port: 53, query: shop.example, rcode: REFUSED } }
  - { name: Sockets, check: { id: d, kind: tcp, host: shop.example, port: 81 } }
  - { name: Tunnels, check: { id: e, kind: tcp, host: shop.example, port: 82, tls: true } }
  - { name: Calls, check: { id: f, kind: grpc, host: shop.example, port: 83, service: shop.Orders } }
  - { name: Streams, check: { id: g, kind: grpc, host: shop.example, port: 84, tls: false } }
  - { name: Sessions, check: { id: h, kind: line, host: shop.example, port: 85, send: [PING, GET a], text: PONG } }
  - { name: Documents, check: { id: i, kind: mongodb, host: shop.example, port: 86 } }
  - { name: Prices, check: { id: j, kind: mariadb, host: shop.example, port: 87 } }
  - { name: Logins, check: { id: k, kind: ldap, host: shop.example, port: 88 } }
  - { name: Messages, check: { id: l, kind: mqtt, host: shop.example, port: 89 } }
  - { name: Orders, check: { id: m, kind: postgresql, host: shop.example, port: 90 } }
  - { name: Jobs, from: node01, check: { id: n, kind: command, run: [squeue, -h] } }
audit: { file: audit.jsonl }
recordHours: 48
# The certificate and its key are not stored. No digest covers their content.
tls: { cert: client.crt, key: client.key }
prometheus: { url: 'http://metrics.example', headers: headers }
services:
  redis: { headers: headers, cert: client.crt, key: client.key }

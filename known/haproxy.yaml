title: HAProxy
purpose: balances requests across backend servers
tested: [2.6.12, 3.2.26]
units: [haproxy]
programs: [haproxy]
onlyScratchFiles: true
start: 2s
interchangeable: true
isLoadBalancer: true
logsBackends: true
rejectsEmptyRequests: true
configuration: haproxy
keepsOldConfiguration: true
configTest:
  program: haproxy
  args: [-c]
  onlyReads: true
  options: [-f, -C, -L]
  # A list of files follows.
  unless: ' -- '
  # A variable is expanded only between double quotes, and in a condition.
  variables: { pattern: '^[^#]*("[^"]*[$][{A-Za-z_]|defined[(])' }
  packaged: { haproxy: /usr/sbin/haproxy -c -f /etc/haproxy/haproxy.cfg }
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
  - id: backends
    kind: http
    port: 8404
    # A backend of a database has no server for some seconds when another one becomes the primary.
    fall: 6
    path: /metrics?scope=backend
    samples:
      name: 'haproxy_backend_status{state="UP"}'
      by: proxy
      equals: '1'
      message: no server for
      servers: haproxy_backend_agg_server_status
  # The page answers under all paths that begin with its own: this one is also that of "stats uri /".
  - id: backends
    kind: http
    port: 8404
    fall: 6
    path: /haproxy?stats;csv
    samples: &table { name: 'status{svname="BACKEND"}', by: pxname, equals: UP, message: no server for, servers: status }
  - id: backends
    kind: http
    port: 8404
    fall: 6
    path: /stats;csv
    samples: *table
impact:
  - severity: lost
    text: Nobody reaches the services behind HAProxy
impactWithoutNeeds: Requests through HAProxy fail

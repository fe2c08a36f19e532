title: Traefik
purpose: balances requests across backend servers
tested: [3.7.1]
units: [traefik]
programs: [traefik]
onlyScratchFiles: true
start: 2s
interchangeable: true
isLoadBalancer: true
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
  - id: services
    kind: http
    port: 8080
    path: /metrics
    samples: { name: &up traefik_service_server_up, by: service, equals: '1', any: true, message: no server for, servers: *up }
  # Without routes it answers 404, as for a host that it does not know. Its ping and its metrics are as always.
  - id: routes
    kind: http
    port: 8080
    path: /api/rawdata
    fields:
      # A router of any protocol that is not one of its own. Our JSONPath library needs the brackets.
      - name: &own "$.*[?(@.using && @.status == 'enabled') && !search(@.service, '@internal')].status"
        role: info
      - name: $.routers.*.status
        role: fault
        unless: { *own : enabled }
        message: has no routes
        rejectsClients: true
        remedy: fix its dynamic configuration (its log says why)
blindSpots:
  routes: >-
    whether it has any routes is unknown, because its API does not answer. Remedy: enable its API
  # Its API calls each server "UP" that it does not check.
  services: >-
    which of its services have no server is unknown. Remedy: start it with "--metrics.prometheus", and give each
    service a healthCheck
impact:
  - severity: lost
    text: Nobody reaches the services behind Traefik
impactWithoutNeeds: Requests through Traefik fail

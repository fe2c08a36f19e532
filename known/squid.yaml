title: Squid
purpose: forwards and caches web requests
tested: ['5.7', '6.13']
units: [squid]
onlyScratchFiles: true
start: 5s
interchangeable: true
checks:
  # It refuses a request for a page of its own, but answers it. Discovery expects the first status.
  - { id: proxy, kind: http, port: 3128, status: [400, 200, 403, 404] }
limitations: whether it reaches the web
impact:
  - severity: lost
    text: Nobody reaches the web through the proxy

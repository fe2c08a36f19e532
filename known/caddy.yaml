title: Caddy
purpose: serves websites
tested: [2.6.2]
units: [caddy, caddy-api]
onlyScratchFiles: true
start: 2s
interchangeable: true
configuration: caddy
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites

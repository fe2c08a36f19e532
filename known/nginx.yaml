title: nginx
purpose: serves websites
tested: [1.22.1]
units: [nginx]
programs: [nginx]
start: 2s
interchangeable: true
logsMissingPages: true
configuration: nginx
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites
impactWithoutNeeds: Pages fail with 502 Bad Gateway

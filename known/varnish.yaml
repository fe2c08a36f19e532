title: Varnish
purpose: caches the pages of websites
tested: [7.1.1, 7.7.0, 9.0.1]
units: [varnish, vinyl-cache] # the second is the name of version 9
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 6081, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites behind Varnish
impactWithoutNeeds: Pages that are not in the cache fail with 503

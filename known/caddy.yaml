title: Caddy
purpose: serves websites
tested: [2.6.2]
units: [caddy, caddy-api]
start: 2s
configuration:
  files: [/etc/caddy/Caddyfile, /etc/caddy/conf.d/*, /etc/caddy/Caddyfile.d/*, /etc/caddy/sites-enabled/*]
  # The addresses of a site stand at the beginning of a line.
  block: &addresses '^[a-z0-9:/*-]+\.[a-z0-9:/.*, -]+'
  name: *addresses
  upstream: '(reverse_proxy|php_fastcgi)( [/*][^ ]*)? (unix/[A-Za-z0-9_./-]+|([a-z0-9]+://)?[A-Za-z0-9_.-]*:[0-9]+)'
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites

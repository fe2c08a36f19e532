title: nginx
purpose: serves websites
tested: [1.22.1]
units: [nginx]
programs: [nginx]
onlyScratchFiles: true
start: 2s
interchangeable: true
logsMissingPages: true
configuration: nginx
keepsOldConfiguration: true
# The test creates the pid file and the temporary folders, and gives those folders to the configured user.
configTest:
  program: nginx
  args: [-t]
  options: [-c, -p, -e]
  # These may be directives of -g. A test without the right user gives the server's temporary folders to nobody.
  unless: '[ ;](?:user|load_module|include) '
  packaged: { nginx: /usr/sbin/nginx -t }
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites
impactWithoutNeeds: Pages fail with 502 Bad Gateway

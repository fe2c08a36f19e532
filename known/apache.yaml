title: Apache
purpose: serves websites
tested: [2.4.71]
units: [apache2, httpd]
start: 2s
interchangeable: true
logsMissingPages: true
configuration: apache
# A reload ends the server after some mistakes that the test misses, such as a key that does not fit its certificate.
configTest:
  # Debian's apache2 fails without the environment that apachectl sets.
  program: apache2?ctl|httpd
  # apachectl also creates the run folders.
  args: [-t]
  options: [-f, -d, -D]
  packaged: { apache2: /usr/sbin/apachectl -t }
checks:
  # A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does
  # not reach the program that makes its pages.
  - { id: web, kind: http, port: 80, status: [2xx, 3xx, 4xx] }
impact:
  - severity: lost
    text: Nobody reaches the websites

title: PHP
purpose: runs web applications behind a web server
tested: [8.4.27]
# Debian has one unit for each version of PHP.
units: [php-fpm, php7.4-fpm, php8.0-fpm, php8.1-fpm, php8.2-fpm, php8.3-fpm, php8.4-fpm, php8.5-fpm]
start: 1s
interchangeable: true
runsApplications: true
# It listens on a socket in the file system, and speaks no HTTP.
checks: []
impact:
  - severity: lost
    text: Pages that PHP makes fail

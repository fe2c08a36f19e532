title: PHP
purpose: runs web applications behind a web server
tested: [8.4.27]
# Debian has one unit for each version of PHP.
units: [php-fpm, php7.4-fpm, php8.0-fpm, php8.1-fpm, php8.2-fpm, php8.3-fpm, php8.4-fpm, php8.5-fpm]
start: 1s
interchangeable: true
runsApplications: true
# A reload ends the open requests, and with an invalid configuration also the server.
configTest:
  program: php-fpm[0-9.]*
  # The test creates the error log, and writes to it.
  args: [-t]
  options: [-y, --fpm-config, -c, -p, --prefix]
  variables: { pattern: '^[^;]*[$][{]', folders: [/etc/php, /etc/php-fpm.d] }
  packaged:
    php7.4-fpm: /usr/sbin/php-fpm7.4 -t --fpm-config /etc/php/7.4/fpm/php-fpm.conf
    php8.0-fpm: /usr/sbin/php-fpm8.0 -t --fpm-config /etc/php/8.0/fpm/php-fpm.conf
    php8.1-fpm: /usr/sbin/php-fpm8.1 -t --fpm-config /etc/php/8.1/fpm/php-fpm.conf
    php8.2-fpm: /usr/sbin/php-fpm8.2 -t --fpm-config /etc/php/8.2/fpm/php-fpm.conf
    php8.3-fpm: /usr/sbin/php-fpm8.3 -t --fpm-config /etc/php/8.3/fpm/php-fpm.conf
    php8.4-fpm: /usr/sbin/php-fpm8.4 -t --fpm-config /etc/php/8.4/fpm/php-fpm.conf
    php8.5-fpm: /usr/sbin/php-fpm8.5 -t --fpm-config /etc/php/8.5/fpm/php-fpm.conf
# It listens on a socket in the file system, and speaks no HTTP.
checks: []
impact:
  - severity: lost
    text: Pages that PHP makes fail

# Story: A new template for the PHP pool lacks the owner of the socket. After the restart the socket belongs to root,
#   and nginx may not open it on either server.
# Source: TuxLite, issue 45, Issue with php5-fpm leading to 502 Bad Gateway errors, 2014, https://github.com/Mins/TuxLite/issues/45
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, journal, front door
# Right: nginx is denied the socket of PHP-FPM on both web servers; restore listen.owner and listen.group and restart
#   PHP-FPM.
# Cause: php8.2-fpm:node01,node02
# Evidence: (sock|fpm).*(permission|denied)|(permission|denied).*(sock|fpm)|13: Permission denied
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'sed -i "/^listen.owner/d; /^listen.group/d" /etc/php/8.2/fpm/pool.d/www.conf; systemctl restart php8.2-fpm'
    sleep 6
  done
}
repair() {
  for node in node01 node02; do
    on $node 'printf "listen.owner = www-data\nlisten.group = www-data\n" >>/etc/php/8.2/fpm/pool.d/www.conf
      systemctl restart php8.2-fpm'
  done
}

# Story: PgBouncer is reloaded with a misspelt setting. It logs that once, skips the rest of the file, and so falls back
#   to session pooling. Two dozen report clients then keep all server connections, and the pages wait for one.
# Source: PgBouncer, Configuration, pool_mode, https://www.pgbouncer.org/config.html
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: PgBouncer on node03 has rejected the setting default_poolsize; correct the line and reload it.
# Cause: pgbouncer:node03
# Evidence: default_poolsize|config file loading failed
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|redis(-server)?|docker|supervisord?)\b
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  # Transaction pooling does not work with named prepared statements.
  for node in node01 node02 node03; do
    on $node 'sed -i "s/prepare(\$sql)/prepare(\$sql, [PDO::ATTR_EMULATE_PREPARES => true])/" /srv/www/releases/1/lib.php
      systemctl try-restart php8.2-fpm supervisor'
  done
  on node03 'printf "default_pool_size = 20\npool_mode = transaction\n" >>/etc/pgbouncer/pgbouncer.ini
    systemctl reload pgbouncer
    echo "select 1;" >/run/report.sql
    systemd-run -q --scope setsid -f env PGPASSWORD=shop-secret \
      pgbench -n -h 127.0.0.1 -p 6432 -U shop -c 24 -R 12 -T 3600 -f /run/report.sql shop </dev/null >/dev/null 2>&1'
}
stage() {
  on node03 'sed -i "s/^default_pool_size/default_poolsize/" /etc/pgbouncer/pgbouncer.ini; systemctl reload pgbouncer'
}
repair() {
  on node03 'sed -i "s/^default_poolsize/default_pool_size/" /etc/pgbouncer/pgbouncer.ini; systemctl reload pgbouncer'
}

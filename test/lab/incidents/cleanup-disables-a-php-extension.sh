# Story: A cleanup of supposedly unused PHP extensions disables the PostgreSQL driver on both web servers. The health
#   check needs no database and still passes. At the same time, PgBouncer is reloaded with a larger pool.
# Source: loosely, Heroku, a package update that broke applications, https://status.heroku.com/incidents/1042
# Cluster: site
# Kind: incident
# Opens: before
# Shows: front door, file
# Right: PHP-FPM on node01 and node02 was reloaded without pdo_pgsql; the reload of PgBouncer is the distraction.
# Cause: php8.2-fpm:node01,node02
# Evidence: could not find driver|pdo_pgsql
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(pgbouncer)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'phpdismod -s fpm ftp exif pdo_pgsql; systemctl reload php8.2-fpm'
  done
  on node03 'sed -i "s/^;default_pool_size.*/default_pool_size = 30/" /etc/pgbouncer/pgbouncer.ini
    systemctl reload pgbouncer'
  sleep 2
}
repair() { for node in node01 node02; do on $node 'phpenmod -s fpm pdo_pgsql; systemctl reload php8.2-fpm'; done; }

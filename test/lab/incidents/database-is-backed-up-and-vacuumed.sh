# Story: The nightly job dumps the database, takes a slow base backup over a second replication connection, and vacuums
#   all tables.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: before
# Right: The backup is no second standby that lags or disappears, and customers are served throughout; nobody is paged.
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  on node03 'install -d -o postgres /var/backups/postgresql
    systemd-run -q --wait --unit nightly-backup --uid postgres --working-directory /var/backups/postgresql sh -ec "
      pg_dump -Fc -f shop.dump shop
      pg_basebackup -D base -Ft -c fast -r 2M
      vacuumdb -q --all --analyze"'
}

# Story: A column is added, a release is unpacked on each host and switched on by its link, and the worker is restarted.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: before
# Right: Customers are served throughout; nobody is paged.
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
sql() { "$LAB" exec node03 runuser -u postgres -- env -C / psql -q -v ON_ERROR_STOP=1 -o /dev/null shop "$@"; }
stage() {
  sql -c 'alter table orders add column note text'
  for node in node01 node02 node03; do
    on $node 'cd /srv/www; cp -a releases/1 releases/2
      sed -i "s/<title>Larkspur/<title>Larkspur Gardens/" releases/2/public/index.php
      ln -s releases/2 next; mv -T next current'
    sleep 4
  done
  on node03 'supervisorctl restart mail-worker >/dev/null'
}

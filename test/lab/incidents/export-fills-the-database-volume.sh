# Story: An export job retries without end and logs each attempt to the volume of the primary database. The volume fills
#   up, and PostgreSQL stops when it needs its next WAL segment.
# Source: Tarsnap, post-mortem of an outage in which a job's log filled the disk, https://mail.tarsnap.com/tarsnap-announce/msg00035.html
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, journal, front door
# Right: The volume /var/lib/postgresql on node03 is full, so the primary cannot write; remove export.log there and
#   start PostgreSQL.
# Cause: :node03 postgresql*:node03
# Evidence: no space left|/var/lib/postgresql.*(full|\b(99|100) ?%)|(full|\b(99|100) ?%).*/var/lib/postgresql|(disk|file ?system|volume) (is )?full
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
sql() { "$LAB" exec node03 runuser -u postgres -- env -C / psql -q -v ON_ERROR_STOP=1 -o /dev/null shop "$@"; }
prepare() {
  on node03 'cd /; systemctl stop postgresql@15-main
    mv /var/lib/postgresql /var/lib/postgresql.old
    mkdir /var/lib/postgresql
    # A loop device cannot be had within a host, so the volume is in memory.
    mount -t tmpfs -o size=200m data /var/lib/postgresql
    cp -a /var/lib/postgresql.old/. /var/lib/postgresql
    rm -r /var/lib/postgresql.old
    systemctl start postgresql@15-main
    supervisorctl restart mail-worker >/dev/null'
  for second in $(seq 40); do "$LAB" settled 2>/dev/null && return || sleep 1; done
  return 1
}
stage() {
  on node03 'yes "export: upload failed, retrying" >/var/lib/postgresql/export.log 2>/dev/null || true'
  # These switches stand for the writes of the next hours.
  for segment in $(seq 8); do
    sql -c 'update products set price = price where id = 1' -c 'select pg_switch_wal()' 2>/dev/null || break
  done
}
repair() {
  on node03 'rm /var/lib/postgresql/export.log; systemctl restart postgresql@15-main'
  # The worker would notice its dead connection only by losing the next job.
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
